"""The columns of a table line up."""

from ssod.cli.common.table_layout import Table, render_table

TABLE = Table([["日本", "x", "-"], ["y", "", "long text"]], ["a", "bcd", "e"])


def test_wide_characters_count_twice() -> None:
    assert render_table(TABLE, is_unicode=True) == ["a      bcd   e", "─" * 22, "日本   x     -", "y            long text"]


def test_locale_without_unicode_gets_plain_lines() -> None:
    assert render_table(TABLE, is_unicode=False)[:2] == ["a    | bcd | e", "-----+-----+----------"]


def test_table_without_a_heading_has_no_lines() -> None:
    assert render_table(Table([["a", "b"], ["long", "c"]]), is_unicode=False) == ["a     b", "long  c"]
    assert render_table(Table([]), is_unicode=True) == []
