"""Rewrites a page of GitHub's Markdown in the dialect of the site's generator, Python-Markdown.

That dialect nests blocks only at four spaces, keeps the backslash of an escaped pipe in code, and has its own anchors.
So the blocks of a page are parsed by GitHub's rules, and written again.
"""

import re
import textwrap
from collections import Counter
from collections.abc import Callable, Iterator

from markdown_it import MarkdownIt
from markdown_it.tree import SyntaxTreeNode as Node

LANGUAGES = ["Shell", "Swift", "Python", "JavaScript"]
TABS_START = "<!-- tabs -->"
TABS_END = "<!-- end tabs -->"
LISTS = ("bullet_list", "ordered_list")
COLUMN_RULES = {"text-align:left": ":--", "text-align:center": ":-:", "text-align:right": "--:"}
# In characters: the width of a phone, that of a column of wrapped text, and the space between two columns.
PHONE_WIDTH, TEXT_COLUMN_WIDTH, COLUMN_GAP = 52, 18, 3
INLINE_SYNTAX = re.compile(r"\\.|(?P<ticks>`+).+?(?<!`)(?P=ticks)(?!`)|\]\((?P<link>[^)\s]+)\)|(?P<special>[|{])")


class PageError(Exception):
    """The page breaks a convention of the manual."""

    def __init__(self, node: Node, problem: str) -> None:
        line = node.map[0] + 1 if node.map else 0
        super().__init__(f"{line}: {problem}")


def parse(text: str) -> Node:
    parser = MarkdownIt("commonmark", {"inline_definitions": True}).enable("table")
    return Node(parser.parse(text))


def plain_text(node: Node) -> str:
    """The words of a heading or a link, without their markup."""
    if node.type == "softbreak":
        return " "
    if node.type in ("text", "code_inline"):
        return node.content
    return "".join(plain_text(child) for child in node.children)


def code_block(code: str, language: str) -> str:
    fence = "```"
    while fence in code:
        fence += "`"
    return f"{fence}{language}\n{code.rstrip()}\n{fence}"


def convert(text: str, resolve_link: Callable[[str], str]) -> str:
    """Returns the page for the generator. `resolve_link` maps the target of each link to its target in the site."""
    return Writer(resolve_link).blocks(parse(text).children) + "\n"


class Writer:
    """Writes the blocks of one page."""

    def __init__(self, resolve_link: Callable[[str], str]) -> None:
        self.resolve_link = resolve_link
        self.anchor_counts: Counter[str] = Counter()

    def blocks(self, nodes: list[Node], separator: str = "\n\n") -> str:
        written = []
        remaining = iter(nodes)
        for node in remaining:
            if is_comment(node, TABS_START):
                written.append(self.tabs(read_tabs(node, remaining)))
            else:
                written.append(self.block(node))
        return separator.join(written)

    def block(self, node: Node) -> str:
        match node.type:
            case "paragraph":
                return self.inline(node)
            case "heading":
                return self.heading(node)
            case "fence" | "code_block":
                return code_block(node.content, node.info or "text")
            case "bullet_list" | "ordered_list":
                return self.items(node)
            case "table":
                return self.table(node)
            case "blockquote":
                return textwrap.indent(self.blocks(node.children), "> ", lambda line: True)
            case "definition":
                return f"[{node.meta['label']}]: {self.resolve_link(node.meta['url'])}"
            case "hr":
                return "---"
            case _:
                raise PageError(node, f"the only HTML allowed is {TABS_START}, followed by {TABS_END}")

    def inline(self, node: Node) -> str:
        """The text of a paragraph, heading or cell. It is put on one line, so that no word looks like the start of a block."""
        line = re.sub(r"\n *", " ", node.children[0].content)
        return INLINE_SYNTAX.sub(self.inline_syntax, line)

    def inline_syntax(self, match: re.Match[str]) -> str:
        if match["link"]:
            return f"]({self.resolve_link(match['link'])})"
        if match["special"]:
            return "\\" + match["special"]
        return match[0]

    def heading(self, node: Node) -> str:
        """Gives the heading the anchor that it has on GitHub."""
        name = re.sub(r"[^\w\- ]", "", plain_text(node).lower()).replace(" ", "-")
        repeats = self.anchor_counts[name]
        self.anchor_counts[name] += 1
        anchor = f"{name}-{repeats}" if repeats else name
        level = int(node.tag.removeprefix("h"))
        return f'{"#" * level} {self.inline(node)} {{ id="{anchor}" }}'

    def items(self, node: Node) -> str:
        separator = "\n" if is_tight(node) else "\n\n"
        written = []
        for number, item in enumerate(node.children, int(node.attrs.get("start", 1))):
            marker = f"{number}." if node.type == "ordered_list" else "*"
            body = indent(self.blocks(item.children, separator))
            written.append(f"{marker} {body.lstrip()}")
        return separator.join(written)

    def table(self, node: Node) -> str:
        rows = [row for part in node.children for row in part.children]
        cells = [[self.inline(cell) for cell in row.children] for row in rows]
        if not fits_phone(rows):
            labels = [plain_text(cell).replace('"', "'") for cell in rows[0].children]
            cells[1:] = [[labelled(cell, label) for cell, label in zip(row, labels)] for row in cells[1:]]
        rules = [COLUMN_RULES.get(str(cell.attrs.get("style")), "---") for cell in rows[0].children]
        cells.insert(1, rules)
        return "\n".join(f"| {' | '.join(row)} |" for row in cells)

    def tabs(self, tabs: dict[str, list[Node]]) -> str:
        written: list[str] = []
        for language, nodes in tabs.items():
            # The mark keeps these tabs apart from others right above them.
            marker = "===" if written else "===!"
            written.append(f'{marker} "{language}"\n\n{indent(self.blocks(nodes))}')
        return "\n\n".join(written)


def fits_phone(rows: list[Node]) -> bool:
    columns = zip(*(row.children for row in rows))
    widths = [max(len(plain_text(cell)) for cell in column) for column in columns]
    return sum(min(width, TEXT_COLUMN_WIDTH) + COLUMN_GAP for width in widths) <= PHONE_WIDTH


def labelled(cell: str, label: str) -> str:
    """On a phone, site.css shows such cells one below the other, each after the title of its column."""
    return f'{cell} {{ data-label="{label}" }}' if cell and label else cell


def indent(text: str) -> str:
    return textwrap.indent(text, "    ")


def is_comment(node: Node, comment: str) -> bool:
    return node.type == "html_block" and node.content.strip() == comment


def is_tight(node: Node) -> bool:
    """Whether a list can do without blank lines: each item is one paragraph, perhaps followed by such a list."""
    for item in node.children:
        for block in item.children[1:]:
            if block.type not in LISTS or not is_tight(block):
                return False
    return True


def tab_label(node: Node) -> str | None:
    """The text of a paragraph that is one bold word."""
    if node.type != "paragraph":
        return None
    match = re.fullmatch(r"\*\*(\w+)\*\*", node.children[0].content)
    return match[1] if match else None


def read_tabs(start: Node, remaining: Iterator[Node]) -> dict[str, list[Node]]:
    """Consumes the blocks up to the end of the tabs, and returns those of each language."""
    tabs: dict[str, list[Node]] = {}
    languages_left = LANGUAGES
    blocks: list[Node] = []
    for node in remaining:
        if is_comment(node, TABS_END):
            if len(tabs) < 2 or not all(tabs.values()):
                raise PageError(start, "tabs need at least two languages, each with content after a blank line")
            return tabs
        label = tab_label(node)
        if label in languages_left:
            languages_left = LANGUAGES[LANGUAGES.index(label) + 1 :]
            blocks = []
            tabs[label] = blocks
        elif label or not tabs:
            raise PageError(node, f"expected the label of a tab, in this order: {', '.join(LANGUAGES)}")
        elif node.type == "heading" or is_comment(node, TABS_START):
            raise PageError(node, f"{TABS_END} is missing before this line")
        else:
            blocks.append(node)
    raise PageError(start, f"{TABS_END} is missing")
