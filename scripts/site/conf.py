"""Sphinx's settings for scripts/docs. The sources are the copies that collect.py has made."""

import sys
from pathlib import Path

import yaml

HERE = Path(__file__).parent
sys.path.insert(0, str(HERE))

project = "Holdfast"
release = yaml.safe_load((HERE.parents[1] / "galaxy.yml").read_text(encoding="utf-8"))["version"]

extensions = ["myst_parser", "repository_links"]
# MyST leaves the links alone. repository_links.py converts them, and check_links.py checks the result.
myst_all_links_external = True
myst_heading_anchors = 6
# Options such as --check, and quotes, must stay as they are written.
smartquotes = False
highlight_language = "none"
# Linked source files are not in the navigation, and an example need not be a complete file of its language.
suppress_warnings = ["toc.not_included", "misc.highlighting_failure"]

html_theme = "furo"
html_title = f"{project} {release}"
html_static_path = ["static"]
html_css_files = ["holdfast.css"]
html_search_scorer = str(HERE / "search_scorer.js")
html_copy_source = False
html_show_copyright = False
html_use_index = False
