"""Derives the site's navigation from the index of the manual.

Each `##` heading is a section. The first link to a whole page gives that page its place and its title. A table row that
starts with a link and has further ones is a group.
"""

import posixpath

from conversion import parse, plain_text
from markdown_it.tree import SyntaxTreeNode as Node

Entry = dict[str, "str | list[Entry]"]
"""One title, with its page or the entries below it."""


class Navigation:
    def __init__(self, index_path: str, index_text: str) -> None:
        self.folder = posixpath.dirname(index_path)
        self.pages: set[str] = set()
        self.sections: dict[str, list[Entry]] = {}
        section = None
        for block in parse(index_text).children:
            if block.type == "heading" and block.tag == "h2":
                section = self.sections.setdefault(plain_text(block), [])
            elif section is not None:
                section.extend(self.entries(block))

    def entries(self, node: Node) -> list[Entry]:
        if node.type == "link":
            return self.link_entries(node)
        entries = [entry for child in node.children for entry in self.entries(child)]
        if len(entries) < 2 or not is_row_of_link(node):
            return entries
        [(title, page)] = entries[0].items()
        return [{title: [{"Overview": page}, *entries[1:]]}]

    def link_entries(self, link: Node) -> list[Entry]:
        target = str(link.attrs["href"])
        page = posixpath.normpath(posixpath.join(self.folder, target))
        if "://" in target or not target.endswith(".md") or page in self.pages:
            return []
        self.pages.add(page)
        return [{title_of(link): page}]


def is_row_of_link(node: Node) -> bool:
    """Whether this is a table row whose first cell starts with a link."""
    return node.type == "tr" and node.children[0].children[0].content.startswith("[")


def title_of(link: Node) -> str:
    text = plain_text(link)
    if link.children[0].type == "code_inline":
        return text
    return text[0].upper() + text[1:]
