"""Checks that links lead somewhere: those of the pages, and paths in messages, help, comments and READMEs.
Also checks that the error texts in the page on troubleshooting exist.

Prints each fault, and exits with 1 if there is one.
"""

import os
import re
import subprocess
import sys
from collections import Counter

# Stored data names the pages of its time, and the test of this script names pages that do not exist.
UNCHECKED = ("Tests/StoredData", "scripts/lib/site/site_test.py")

LINK = re.compile(r"\]\(([^)\s]+)\)|^\[[^]]+\]: (\S+)$", re.MULTILINE)
# Outside the pages, a link is a path from the root of the repository, perhaps with an anchor.
PATH = re.compile(
    r"(?<![\w/.-])(?<!\]\()"
    r"(?:(?:docs|Examples)/[\w/.-]+\.\w+|(?:Benchmarks|Clients|Tests)/[\w/-]+\.md|(?:CHANGELOG|CONTRIBUTING|SECURITY)\.md)"
    r"(?:#[\w-]+)?"
)


def tracked(*patterns: str) -> list[str]:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *patterns]
    output = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    return [path for path in output.split("\0") if path and os.path.exists(path)]


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def anchors(page: str) -> set[str]:
    """The names that links can give to the headings of a page. A repeated heading gets a number."""
    prose = re.sub(r"^(`{3,}).*?^\1$", "", page, flags=re.MULTILINE | re.DOTALL)
    headings = re.findall(r"^#+ (.+)$", prose, re.MULTILINE)
    names = Counter(re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-") for heading in headings)
    return {f"{name}-{number}" if number else name for name, count in names.items() for number in range(count)}


def missing(target: str, anchor: str, pages: dict[str, str]) -> str | None:
    """What a link lacks: its "file", its "heading", or nothing."""
    if not os.path.exists(target):
        return "file"
    if anchor and anchor not in anchors(pages.get(target, "")):
        return "heading"
    return None


def broken_links(pages: dict[str, str]) -> list[str]:
    faults = []
    for path, text in pages.items():
        for match in LINK.finditer(text):
            link = match[1] or match[2]
            if link.startswith("https://"):
                continue
            file, _, anchor = link.partition("#")
            target = os.path.normpath(os.path.join(os.path.dirname(path), file)) if file else path
            if part := missing(target, anchor, pages):
                faults.append(f"{path}: no {part} {link}")
    return faults


def broken_paths(pages: dict[str, str]) -> list[str]:
    """Searches every text file: the sources in all languages, the manual page, DocC, the examples and the READMEs."""
    command = ["git", "grep", "--untracked", "-I", "-z", "--no-line-number", "-E", r"(docs|Examples)/|\.md", "--"]
    output = subprocess.run(command + [f":!{path}" for path in UNCHECKED], check=True, capture_output=True).stdout
    faults = []
    for row in output.decode(errors="replace").split("\n"):
        path, _, line = row.partition("\0")
        # The manual page escapes its hyphens.
        for link in PATH.findall(line.replace("\\-", "-")):
            target, _, anchor = link.partition("#")
            if part := missing(target, anchor, pages):
                faults.append(f"{path}: no {part} {link}")
    return faults


def unknown_errors(page: str) -> list[str]:
    """Texts in the first column of the tables that no source has."""
    sources = "\n".join(read(path) for path in tracked("Sources/*.swift"))
    quoted = [text for row in re.findall(r"^\| (`.+?) \|", page, re.MULTILINE) for text in re.findall(r"`([^`]+)`", row)]
    return [f"docs/operating/troubleshooting.md: no error says \"{text}\"" for text in quoted if text not in sources]


def main() -> int:
    pages = {path: read(path) for path in tracked("*.md") if ".docc/" not in path}
    faults = broken_links(pages) + broken_paths(pages)
    faults += unknown_errors(pages["docs/operating/troubleshooting.md"])
    for fault in faults:
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
