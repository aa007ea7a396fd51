# SPDX-License-Identifier: Apache-2.0
"""Checks that the prose of comments and pages has lines of at most WIDTH columns.

    wording.py [--fix] [PATH...]

Prints each fault and exits with 1, or prints nothing. With --fix it wraps long lines. The default paths are FOLDERS.
"""

import pathlib
import re
import subprocess
import sys

FOLDERS = ["Sources", "Tests", "docs"]
# Programs and data of earlier versions stay as they were.
EXCLUDED = ("Tests/Portable/PromiseTests/", "Tests/StoredData/")
WIDTH = 120

COMMENT = re.compile(r"( *)(///?)( ?)(.*)")
# Lines that begin a paragraph of their own, and may be wrapped.
ITEM = re.compile(r"( *)(?:[-*+]|\d+\.) ")
# Lines that stay as they are: headings, tables, quotations, pictures, definitions of links, HTML.
FIXED = re.compile(r" *(#|\||>|!|\[[^\]]+\]:|<)")
# The line below the header of a table. The rows of a table need not begin with a bar.
TABLE_RULE = re.compile(r"(?=.*\|)(?=.*-)[ |:-]+")
# Text that must not begin a line, and code, which stays on one line. Code ends with as many backticks as it began with.
GLUED = re.compile(r" (?=(?:[-*+|#]|\d+\.) )|(?<!`)(`+)(?!`).+?(?<!`)\1(?!`)")


def wrap(paragraph: list[str], room: int) -> list[str]:
    """The lines of a paragraph; unchanged if all of them fit."""
    if all(len(line) <= room for line in paragraph):
        return paragraph
    first = paragraph[0]
    indent = len(first) - len(first.lstrip())
    item = ITEM.match(first)
    rest = " " * (len(item.group(0)) if item and len(paragraph) == 1 else indent)
    if len(paragraph) > 1:
        rest = " " * (len(paragraph[1]) - len(paragraph[1].lstrip()))
    text = GLUED.sub(lambda match: match.group(0).replace(" ", "\0"), " ".join(line.strip() for line in paragraph))
    lines = [first[:indent]]
    for word in text.split():
        line = lines[-1]
        if line.strip() and len(line) + 1 + len(word) > room:
            lines.append(rest + word)
        else:
            lines[-1] = f"{line} {word}" if line.strip() else line + word
    return [line.replace("\0", " ") for line in lines]


def wrap_prose(lines: list[str], room: int) -> list[str]:
    """Wraps the paragraphs of Markdown, but no code and no tables."""
    result: list[str] = []
    paragraph: list[str] = []
    in_code = in_table = False
    for line, following in zip([*lines, ""], [*lines[1:], "", ""]):
        is_fence = line.lstrip().startswith("```")
        continues_table = in_table and bool(line.strip()) and not ITEM.match(line)
        in_table = continues_table or TABLE_RULE.fullmatch(following) is not None
        is_fixed = in_code or in_table or is_fence or not line.strip() or FIXED.match(line) is not None
        if paragraph and (is_fixed or ITEM.match(line)):
            result += wrap(paragraph, room)
            paragraph = []
        if is_fixed:
            result.append(line)
        else:
            paragraph.append(line)
        in_code ^= is_fence
    return result[:-1]


def wrap_comments(lines: list[str]) -> list[str]:
    """Wraps the comments that have lines of their own."""
    result: list[str] = []
    block: list[str] = []
    mark = ""
    for line in [*lines, ""]:
        match = COMMENT.fullmatch(line)
        present = match.group(1) + match.group(2) if match else ""
        if block and present != mark:
            wrapped = wrap_prose(block, WIDTH - len(mark) - 1)
            result += [f"{mark} {text}".rstrip() for text in wrapped]
            block = []
        mark = present
        if match:
            block.append(match.group(4))
        else:
            result.append(line)
    return result[:-1]


def wrap_file(path: str, text: str) -> str:
    lines = text.split("\n")
    return "\n".join(wrap_comments(lines) if path.endswith(".swift") else wrap_prose(lines, WIDTH))


def main() -> int:
    roots = [word for word in sys.argv[1:] if word != "--fix"] or FOLDERS
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *roots]
    output = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    paths = [path for path in output.split("\0") if path.endswith((".swift", ".md")) and not path.startswith(EXCLUDED)]
    faults = []
    for path in paths:
        if not pathlib.Path(path).exists():
            continue
        text = pathlib.Path(path).read_text(encoding="utf-8")
        wrapped = wrap_file(path, text)
        if wrapped != text and "--fix" in sys.argv[1:]:
            pathlib.Path(path).write_text(wrapped, encoding="utf-8")
        elif wrapped != text:
            pairs = zip(text.split("\n"), wrapped.split("\n"))
            number = next((n for n, (old, new) in enumerate(pairs, 1) if old != new), 1)
            faults.append(f"{path}:{number}: longer than {WIDTH} columns; scripts/lint --fix wraps it")
    print("\n".join(faults), end="\n" if faults else "")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
