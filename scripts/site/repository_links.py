"""A Sphinx extension that makes the links which work in the repository work in the site."""

from urllib.parse import urlsplit

from collect import document_name, resolve
from docutils import nodes
from sphinx.application import Sphinx
from sphinx.util.osutil import relative_uri


def convert_links(app: Sphinx, document: nodes.document) -> None:
    """Point each link to a file or a folder at the page that shows it."""
    for link in document.findall(nodes.reference):
        url = urlsplit(link.get("refuri", ""))
        if url.path and not url.scheme:
            target = document_name(resolve(app.env.docname, url.path))
            link["refuri"] = url._replace(path=relative_uri(f"{app.env.docname}.html", f"{target}.html")).geturl()


def name_headings(_app: Sphinx, document: nodes.document) -> None:
    """Give each Markdown heading the anchor that GitHub gives it. Docutils would drop numbers, and turn `site.yml` into `site-yml`."""
    for section in document.findall(nodes.section):
        if "slug" in section:
            section["ids"] = [section["slug"]]


def setup(app: Sphinx) -> None:
    # Both must run before Sphinx collects the headings for the tables of contents, which has the priority 500.
    app.connect("doctree-read", convert_links, priority=100)
    app.connect("doctree-read", name_headings, priority=100)
