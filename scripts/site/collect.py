"""Copies the manual into a folder for Sphinx. It adds the navigation, and a page for each file or folder that the manual links.

It reads only files that git knows, so that an inventory with passwords in somebody's clone never gets into the site.
"""

import posixpath
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable
from fnmatch import fnmatch
from functools import cache
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]
# These are in the site even if no page links them.
MANUAL = ("README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "docs/*.md", "roles/*/README.md")
CONTENTS = "docs/README.md"
# In the repository, a link to a public module or lookup leads to its source. In the site, it leads to its generated page.
PLUGIN_INDEX = "docs/reference/collection/README.md"
IMAGE_SUFFIXES = (".png", ".svg")
LANGUAGES = {".yml": "yaml", ".py": "python", ".sh": "sh", ".ps1": "powershell", ".j2": "jinja", ".json": "json", ".toml": "toml", ".service": "ini"}
# The text and the path of a Markdown link to another file of the repository.
LINK = r"\[([^\]]*)\]\((?![a-z]+:)([^)\s#]+)[^)\s]*\)"

# The theme shows each page's table of contents itself, and marks a second one as an error.
RST_CONTENTS = re.compile(r"^\.\. contents::\n(?: +:.*\n)*", re.MULTILINE)


@cache
def list_files() -> list[str]:
    names = subprocess.check_output(["git", "ls-files", "-z"], cwd=PROJECT, text=True).split("\0")
    return sorted(name for name in names if (PROJECT / name).is_file())


@cache
def list_folder(folder: str) -> list[str]:
    """Return the paths of the files and folders directly in `folder`, or [] if it is no folder."""
    prefix = f"{folder}/"
    return sorted({prefix + name.removeprefix(prefix).partition("/")[0] for name in list_files() if name.startswith(prefix)})


def resolve(page: str, link: str) -> str:
    """Return the path in the repository to which a link in `page` leads."""
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), link))


@cache
def list_plugin_pages() -> dict[str, str]:
    """Return the document name of each public module and lookup by the path of its source."""
    paths = [Path(resolve(PLUGIN_INDEX, link)) for _text, link in re.findall(LINK, read(PLUGIN_INDEX)) if link.endswith(".py")]
    return {str(path): resolve(PLUGIN_INDEX, f"{path.stem}_{path.parent.name.removesuffix('s')}") for path in paths}


def document_name(path: str) -> str:
    """Return Sphinx's name of the page that shows a file or a folder. A folder and its README share the page `index`."""
    if path in list_plugin_pages():
        return list_plugin_pages()[path]
    if list_folder(path):
        return f"{path}/index"
    if posixpath.basename(path) == "README.md":
        return path.removesuffix("README.md") + "index"
    return path.removesuffix(".md").removesuffix(".rst")


def read(path: str) -> str:
    return (PROJECT / path).read_text(encoding="utf-8", errors="replace")


def render_file(path: str) -> str:
    """Return a page that shows a file which is no page itself. The search leaves such pages out."""
    if path.endswith(IMAGE_SUFFIXES):
        body = f"![{path}]({posixpath.basename(path)})"
    else:
        body = f"~~~~~~~~{LANGUAGES.get(posixpath.splitext(path)[1], 'text')}\n{read(path).rstrip()}\n~~~~~~~~"
    return f"---\nnosearch: true\n---\n# `{path}`\n\n{body}\n"


def render_folder(folder: str) -> str:
    """Return the folder's README, if it has one, and a list of its files. As in a web view of git, a subfolder stands for its README."""
    readme, lines = f"{folder}/README.md", []
    for path in list_folder(folder):
        name = posixpath.basename(path)
        if f"{path}/README.md" in list_files():
            lines.append(f"* [{name}]({name}/README.md)")
        elif path.endswith(".md") and path != readme:
            title = read(path).partition("\n")[0].lstrip("# ")
            lines.append(f"* [{title}]({name})")
        elif path != readme:
            lines.append(f"* [`{name}{'/' if list_folder(path) else ''}`]({name})")
    heading = f"{read(readme)}\n## Files in this folder" if readme in list_files() else f"# `{folder}/`"
    return "\n".join([heading, "", *lines, ""])


def collect_pages(plugin_pages: Path) -> dict[str, str]:
    """Return the text of each page by its document name: the manual, and everything that can be reached from it."""
    pages: dict[str, str] = {}
    seen: set[str] = set()
    waiting = [name for name in list_files() if any(fnmatch(name, pattern) for pattern in MANUAL)]
    while waiting:
        path = waiting.pop()
        if path in seen:
            continue
        seen.add(path)
        name = document_name(path)
        if list_folder(path):
            pages[name] = render_folder(path)
        elif path not in list_files():
            continue  # check_links.py reports the link
        elif path in list_plugin_pages():
            pages[name] = RST_CONTENTS.sub("", (plugin_pages / f"{posixpath.basename(name)}.rst").read_text(encoding="utf-8"))
            continue
        elif path.endswith(".md"):
            pages.setdefault(name, read(path))  # the page of a folder has its README already
        else:
            pages[name] = render_file(path)
            continue
        waiting += [resolve(name, link) for _text, link in re.findall(LINK, pages[name])]
    return pages


def toctree(entries: Iterable[str], caption: str = "") -> str:
    return "\n".join(["", "```{toctree}", ":hidden:", *([f":caption: {caption}"] if caption else []), "", *entries, "```", ""])


def add_navigation(pages: dict[str, str]) -> None:
    """Give the sidebar a group for each section of docs/README.md, with the first link of each table row or list item.

    If such a link leads to a folder or a README, the pages of that folder which it links come below it.
    """
    listed = {document_name(CONTENTS): "All pages"}
    pages["index"] += toctree([f"All pages </{document_name(CONTENTS)}>"])
    for section in re.split(r"^## ", read(CONTENTS), flags=re.MULTILINE)[1:]:
        entries = []
        for text, link in re.findall(rf"^[|*] .*?{LINK}", section, re.MULTILINE):
            name = document_name(resolve(CONTENTS, link))
            if name in pages and name not in listed and name != "index":
                listed[name] = text.replace("`", "")
                entries.append(f"{listed[name]} </{name}>")
        pages["index"] += toctree(entries, caption=section.partition("\n")[0]) if entries else ""
    for index in [name for name in listed if name.endswith("/index") and name != document_name(CONTENTS)]:
        titles = {document_name(resolve(index, link)): text for text, link in re.findall(LINK, pages[index])}
        below = [name for name in titles if name in pages and name not in listed and name.startswith(index.removesuffix("index"))]
        pages[index] += toctree(f"/{name}" if f"{name}.md" in list_files() else f"{titles[name].replace('`', '')} </{name}>" for name in below)


def main(plugin_pages: Path, destination: Path) -> None:
    pages = collect_pages(plugin_pages)
    add_navigation(pages)
    for name, text in pages.items():
        file = destination / (f"{name}.rst" if name in list_plugin_pages().values() else f"{name}.md")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
        if name.endswith(IMAGE_SUFFIXES):
            shutil.copy(PROJECT / name, destination / name)


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
