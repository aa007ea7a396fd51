"""Derives the site's navigation from an index of the manual.

Each `##` heading is a section. The first link to a whole page gives that page its place and its title.
"""

import posixpath
from collections import Counter

from conversion import parse, plain_text
from markdown_it.tree import SyntaxTreeNode as Node
from references import REFERENCES

Entry = dict[str, "str | list[Entry]"]
"""One title, with its page or the entries below it."""


class Navigation:
    def __init__(self, index_path: str, index_text: str) -> None:
        self.folder = posixpath.dirname(index_path)
        self.pages: set[str] = set()
        self.sections: dict[str, list[Entry]] = {}
        section = None
        for node in parse(index_text).walk():
            if node.type == "heading" and node.tag == "h2":
                section = self.sections.setdefault(plain_text(node), [])
            elif node.type == "link" and section is not None:
                section.extend(self.link_entries(node))

    def link_entries(self, link: Node) -> list[Entry]:
        target = str(link.attrs["href"])
        path = posixpath.normpath(posixpath.join(self.folder, target))
        page = REFERENCES[path].page if path in REFERENCES else path
        if "://" in target or not page.endswith(".md") or page in self.pages:
            return []
        self.pages.add(page)
        return [{title_of(link): page}]


def title_of(link: Node) -> str:
    text = plain_text(link)
    if link.children[0].type == "code_inline":
        return text
    return text[0].upper() + text[1:]


def page_titles(entries: list[Entry]) -> list[str]:
    items = [item for entry in entries for item in entry.items()]
    return [found for title, target in items for found in ([title] if isinstance(target, str) else page_titles(target))]


def repeated_titles(entries: list[Entry]) -> list[str]:
    return [title for title, count in Counter(page_titles(entries)).items() if count > 1]
