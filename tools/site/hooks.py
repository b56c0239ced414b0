"""MkDocs hooks that let the pages stay plain Markdown, as they read in the repository."""

from __future__ import annotations

import json
import os
import posixpath
import re
import textwrap
from pathlib import Path
from typing import Any

from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, InclusionLevel

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
SITE = Path(__file__).parent
LINK = re.compile(r"\]\((\.\./[^)#\s]*)(#[^)\s]*)?\)")
# Unlike GitHub, MkDocs needs a blank line after a list item that has several paragraphs.
ITEM_AFTER_PARAGRAPH = re.compile(r"(\n\n(?: {2,3}\S.*\n)+)(?=- |\d+\. )")
# Unlike GitHub, MkDocs shows the backslash before a pipe in a table's code. It needs none there.
TABLE_CODE = re.compile(r"`[^`\n]*`")
TABLE_ROW = re.compile(r"^ *\|.*", re.MULTILINE)
UNMARKED_SESSION = re.compile(r"```(?=\n *\$ )")
# The home page has a section for each language, which the site shows as a tab.
LANGUAGE_SECTION = re.compile(r"^### (\w+)\n(.*?)(?=^##)", re.MULTILINE | re.DOTALL)
# In a guide, a tab is a line with a language's name in bold, and the code blocks that follow it.
LANGUAGE_TAB = re.compile(r"^\*\*(Python|TypeScript|Go)\*\*\n((?:\n```\w*\n(?:(?!```).*\n)*```\n)+)", re.MULTILINE)
ADDRESS = r"docs/(\S+\.md)(#\S+)?"
# Search ranks a guide above a reference page with the same words.
BOOSTS = {"guides": 1.0, "operations": 1.0, "reference": 0.7, "internals": 0.5}
BOOSTS["guides/celery.md"] = 0.7  # it mentions most subjects, but only for readers who use Celery
OTHER_BOOST = 0.9
UNSEARCHED = ("decisions/", "releases/")


def on_config(config: Any) -> None:
    """Builds the navigation from the index, and the anchors as GitHub does."""
    config.nav = [{"Home": "README.md"}]
    for section in (DOCS / "README.md").read_text("utf-8").split("\n## ")[1:]:
        pages = re.findall(r"^(?:-|\d+\.) \[([^]]+)\]\(([^)#]+)\)", section, re.MULTILINE)
        config.nav.append({section.partition("\n")[0]: [{title: path} for title, path in pages]})
    config.mdx_configs["toc"]["slugify"] = lambda title, _: re.sub(r"[^\w -]", "", title).lower().replace(" ", "-")


def outside(page: str, target: str) -> Path | None:
    """Returns the path that a link refers to, if it is outside the manual."""
    path = (DOCS / page).parent.joinpath(target).resolve()
    return None if path.is_relative_to(DOCS) else path


def address(path: Path) -> str:
    """Returns where the site has a copy of a file. Browsers show a text file instead of downloading it."""
    return f"source/{path.relative_to(ROOT)}" + ("" if path.suffix == ".svg" else ".txt")


def read_redirects() -> dict[str, dict[str, tuple[str, str]]]:
    """Returns the new page and anchor for each old page and anchor. The anchor of a whole page is empty."""
    redirects: dict[str, dict[str, tuple[str, str]]] = {}
    for page, anchor, new_page, new_anchor in re.findall(f"^{ADDRESS} +{ADDRESS}$", (SITE / "redirects.txt").read_text("utf-8"), re.MULTILINE):
        redirects.setdefault(page, {})[anchor] = new_page, new_anchor
    return redirects


REDIRECTS = read_redirects()


def redirect_script(page: str) -> str:
    """Returns a script that sends the readers of a page's old addresses to the new ones."""
    if page not in REDIRECTS:
        return ""
    urls = {old: f"{posixpath.relpath(new.removesuffix('.md'), page.removesuffix('.md'))}/{anchor}" for old, (new, anchor) in REDIRECTS[page].items()}
    return f'\n<script>{{ const urls = {json.dumps(urls)}, url = urls[location.hash] ?? urls[""]; if (url) location.replace(url); }}</script>\n'


def on_files(files: Any, config: Any) -> None:
    """Adds the stylesheet, copies of the repository's files that pages link to, and the pages that have moved."""
    for page, anchors in REDIRECTS.items():
        if "" in anchors:
            link = posixpath.relpath(anchors[""][0], posixpath.dirname(page) or ".") + anchors[""][1]
            files.append(File.generated(config, page, content=f"# This page has [moved]({link})\n", inclusion=InclusionLevel.NOT_IN_NAV))
    files.append(File.generated(config, "site.css", abs_src_path=str(SITE / "site.css")))
    linked = {outside(page.src_uri, target) for page in files.documentation_pages() for target, _ in LINK.findall(page.content_string)}
    for path in sorted(path for path in linked if path and path.exists()):
        content = path.read_bytes() if path.is_file() else "\n".join(sorted(os.listdir(path))).encode()
        files.append(File.generated(config, address(path), content=content))


def for_mkdocs(markdown: str) -> str:
    """Adapts GitHub's Markdown where MkDocs would render it differently."""
    markdown = TABLE_ROW.sub(lambda row: TABLE_CODE.sub(lambda code: code[0].replace("\\|", "|"), row[0]), markdown)
    return ITEM_AFTER_PARAGRAPH.sub(r"\1\n", UNMARKED_SESSION.sub("```console", markdown))


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    """Points links to those copies, and sets the page's rank in searches."""
    name: str = page.file.src_uri
    boost = BOOSTS.get(name, BOOSTS.get(name.partition("/")[0], OTHER_BOOST))
    page.meta["search"] = {"boost": boost, "exclude": name.startswith(UNSEARCHED) or "" in REDIRECTS.get(name, {})}

    def replace(link: re.Match[str]) -> str:
        path = outside(name, link[1])
        return link[0] if path is None else f"]({'../' * name.count('/')}{address(path)})"

    tabs = LANGUAGE_SECTION if name == "README.md" else LANGUAGE_TAB
    markdown = tabs.sub(lambda tab: f'=== "{tab[1]}"\n' + textwrap.indent(tab[2], "    "), markdown + "\n")
    return LINK.sub(replace, for_mkdocs(markdown)) + redirect_script(name)


def on_post_build(config: Any) -> None:
    """Replaces the theme's search, and fails if the site lacks a page or an anchor that a release links to."""
    (worker,) = Path(config.site_dir, "assets/javascripts/workers").glob("search.*.js")
    worker.write_bytes((SITE / "search.js").read_bytes())
    for old_page, old_anchor in re.findall(f"^{ADDRESS}", (SITE / "addresses.txt").read_text("utf-8"), re.MULTILINE):
        name, anchor = REDIRECTS.get(old_page, {}).get(old_anchor, (old_page, old_anchor))
        page = Path(config.site_dir, name.removesuffix(".md"), "index.html")
        if not page.exists() or (anchor and f'id="{anchor[1:]}"' not in page.read_text("utf-8")):
            raise PluginError(f"the site lacks {old_page}{old_anchor}, which addresses.txt lists")
