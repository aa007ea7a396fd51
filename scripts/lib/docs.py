"""Checks the Markdown pages: their links lead somewhere, the index lists them, and error texts that they quote exist.

Prints each fault, and exits with 1 if there is one.
"""

import os
import re
import subprocess
import sys

INDEX = "docs/README.md"
# Copies of former versions name the pages of their time.
FROZEN = ("Tests/Portable/PromiseTests/", "Tests/StoredData/")


def tracked(*patterns: str) -> list[str]:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *patterns]
    output = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    return [path for path in output.split("\0") if path and os.path.exists(path)]


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def anchors(page: str) -> set[str]:
    """The names that links can give to the headings of a page."""
    headings = re.findall(r"^#+ (.+)$", page, re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-") for heading in headings}


def broken_links(pages: dict[str, str]) -> list[str]:
    faults = []
    for path, text in pages.items():
        for link in re.findall(r"\]\(([^)\s]+)\)", text):
            if link.startswith("https://"):
                continue
            file, _, anchor = link.partition("#")
            target = os.path.normpath(os.path.join(os.path.dirname(path), file)) if file else path
            if not os.path.exists(target):
                faults.append(f"{path}: no file {link}")
            elif anchor and anchor not in anchors(pages.get(target, "")):
                faults.append(f"{path}: no heading {link}")
    return faults


def unknown_errors(page: str) -> list[str]:
    """Texts in the first column of the tables that no source has."""
    sources = "\n".join(read(path) for path in tracked("Sources/*.swift"))
    quoted = [text for row in re.findall(r"^\| (`.+?) \|", page, re.MULTILINE) for text in re.findall(r"`([^`]+)`", row)]
    return [f"docs/operating/troubleshooting.md: no error says \"{text}\"" for text in quoted if text not in sources]


def broken_paths() -> list[str]:
    """Pages that are named without a link: in messages, comments, DocC and the manual page."""
    files = [path for path in tracked("*.swift", "*.md", "*.in", "*.py", "scripts", "Examples") if not path.startswith(FROZEN)]
    named = [(path, page) for path in files for page in re.findall(r"(?<![\w/-])docs/[\w/-]+\.md", read(path))]
    return [f"{path}: no page {page}" for path, page in named if not os.path.exists(page)]


def unlisted_pages(pages: dict[str, str]) -> list[str]:
    manual = [path.removeprefix("docs/") for path in pages if path.startswith("docs/") and path != INDEX]
    return [f"{INDEX}: no link to {page}" for page in manual if f"]({page})" not in pages[INDEX]]


def main() -> int:
    pages = {path: read(path) for path in tracked("*.md") if ".docc/" not in path}
    faults = broken_links(pages) + broken_paths() + unlisted_pages(pages)
    faults += unknown_errors(pages["docs/operating/troubleshooting.md"])
    for fault in faults:
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
