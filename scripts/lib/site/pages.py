"""Collects the pages of the site: the manual, and every file or folder of the repository that a page links to.

A page keeps the path that it has in the repository. A source file becomes a page of code, and a folder a list of its files.
"""

import json
import posixpath
import re
from functools import partial
from pathlib import Path, PurePosixPath

from conversion import PageError, code_block, convert
from references import REFERENCES

PICTURES = (".svg", ".png")
LANGUAGES = {".service": "ini", ".timer": "ini", ".mjs": "js", ".h": "c", ".pml": "promela", "": "text"}
"""The language of a source file, where that is not its extension."""

# Settings of single pages.
NOT_SEARCHED = "search: {exclude: true}"
FULL_WIDTH = "hide: [navigation, toc]"

# In the repository, a link to the Swift reference leads to its source. In the site, it leads to the reference.
SWIFT_SOURCE = re.compile(r"Sources/(?P<library>\w+)/(?P=library)\.docc/(?P=library)\.md")

SWIFT_PLACEHOLDER = """\
# {library}

This copy of the site was built without the Swift reference. `scripts/docs` without `--pages` includes it.
"""


def is_searched(page: str) -> bool:
    """Whether a page is for users. The changelog is left out, since it names every feature and describes old versions."""
    if page.startswith("docs/"):
        return not page.startswith("docs/internals/")
    return page in ("README.md", "SECURITY.md") or page.startswith("Examples/")


def front_matter(text: str, settings: tuple[str, ...]) -> str:
    """Makes the first heading the window's title, which would otherwise be the short one of the navigation."""
    first_line = text.partition("\n")[0]
    title = first_line.removeprefix("# ").replace("`", "")
    return "\n".join(["---", f"title: {json.dumps(title)}", *settings, "---", "", ""])


class Pages:
    def __init__(self, root: Path, tracked: list[str]) -> None:
        self.root = root
        self.tracked = tracked
        self.files: dict[str, bytes] = {}
        """The input of the generator, by path."""
        self.faults: list[str] = []

    def add(self, path: str) -> str:
        """Adds a file or folder of the repository, with all that it links to. Returns its path in the site."""
        if path in REFERENCES:
            return self.add_reference(path)
        if swift := SWIFT_SOURCE.fullmatch(path):
            return self.add_swift_placeholder(swift["library"])
        if path not in self.tracked:
            return self.add_folder(path)
        if path.endswith(PICTURES):
            self.files[path] = (self.root / path).read_bytes()
            return path
        if path.endswith(".md"):
            settings = [] if is_searched(path) else [NOT_SEARCHED]
            return self.add_markdown(path, self.read(path), *settings)
        return self.add_code(path)

    def add_reference(self, source: str) -> str:
        page, generate = REFERENCES[source]
        if page not in self.files:
            try:
                self.files[page] = generate(self.read(source)).encode()
            except (ValueError, PageError) as error:
                self.files[page] = b""
                self.faults.append(f"{source}: {error}")
        return page

    def add_markdown(self, page: str, text: str, *settings: str) -> str:
        if page in self.files:
            return page
        self.files[page] = b""  # Pages link to each other.
        try:
            converted = convert(text, partial(self.resolve_link, page))
        except PageError as error:
            self.faults.append(f"{page}:{error}")
            converted = text
        self.files[page] = (front_matter(text, settings) + converted).encode()
        return page

    def add_code(self, path: str) -> str:
        extension = PurePosixPath(path).suffix
        language = LANGUAGES.get(extension, extension.removeprefix("."))
        text = f"# `{path}`\n\n{code_block(self.read(path), language)}"
        settings = [FULL_WIDTH] if path.startswith("Examples/") else [FULL_WIDTH, NOT_SEARCHED]
        return self.add_markdown(f"{path}.md", text, *settings)

    def add_folder(self, folder: str) -> str:
        page = f"{folder}/README.md"
        if page in self.tracked:
            return self.add(page)
        links = [f"* [`{name}`]({name})" for name in self.files_in(folder)]
        text = "\n".join([f"# `{folder}`", "", *links])
        return self.add_markdown(page, text, NOT_SEARCHED)

    def add_swift_placeholder(self, library: str) -> str:
        """scripts/docs replaces this page with that of DocC."""
        page = f"api/swift/documentation/{library.lower()}/index.md"
        return self.add_markdown(page, SWIFT_PLACEHOLDER.format(library=library), NOT_SEARCHED)

    def resolve_link(self, page: str, link: str) -> str:
        if "://" in link or link.startswith("#"):
            return link
        file, separator, anchor = link.partition("#")
        folder = posixpath.dirname(page)
        path = posixpath.normpath(posixpath.join(folder, file))
        if path not in self.tracked and not self.files_in(path):
            self.faults.append(f"{page}: no file {link}")
            return link
        target = self.add(path)
        return posixpath.relpath(target, folder or ".") + separator + anchor

    def files_in(self, folder: str) -> list[str]:
        prefix = f"{folder}/"
        return [path.removeprefix(prefix) for path in self.tracked if path.startswith(prefix)]

    def read(self, path: str) -> str:
        return (self.root / path).read_text(encoding="utf-8")
