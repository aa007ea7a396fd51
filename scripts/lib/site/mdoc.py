"""Splits the manual page into blocks. It knows only the macros of mdoc(7) that the page uses, and refuses others."""

import re
from dataclasses import dataclass, field

BLOCK_MACROS = ("Sh", "Ss", "Sy", "Pp", "Bl", "It", "El", "Bd", "Ed")
WORD_MACROS = ("Ar", "Cm", "Ev", "Fl", "Ic", "Nm", "Oc", "Oo", "Pa", "Xr")
IGNORED_MACROS = ("Dd", "Dt", "Os", "Nd", '\\"')
PUNCTUATION = (".", ",", ":", ";")
ESCAPES = {"\\e": "\\", "\\(aq": "'", "\\-": "-", "\\&": ""}


@dataclass
class Line:
    text: str
    is_code: bool = False


@dataclass
class Block:
    """A macro such as `.Sh` or `.It`, and the lines up to the next one."""

    macro: str
    arguments: list[str]
    lines: list[Line] = field(default_factory=list)


def unescaped(text: str) -> str:
    def replacement(match: re.Match[str]) -> str:
        if match[0] not in ESCAPES:
            raise ValueError(f"unknown escape {match[0]}")
        return ESCAPES[match[0]]

    return re.sub(r"\\(\(..|.)", replacement, text)


def printed(words: list[str]) -> str:
    """Words with macros, in the notation of the help: `Fl w , Fl -wait Ar duration` is `-w, --wait <duration>`."""
    if words[0] == "Xr":
        return f"{words[1]}({words[2]})"
    if words[0] == "Nm" and words[1:2] != ["dlock"]:
        words = ["dlock", *words[1:]]
    parts = []
    for previous, word in zip(["", *words], words):
        if word in WORD_MACROS:
            parts.append({"Oo": "[", "Oc": "]"}.get(word, ""))
        else:
            parts.append({"Fl": f"-{word}", "Ar": f"<{word}>"}.get(previous, word))
    return re.sub(r"(?<=\[) | (?=\]|[.,:;]( |$))", "", " ".join(filter(None, parts)))


def parse(source: str) -> list[Block]:
    blocks: list[Block] = []
    for line in source.splitlines():
        if not line.startswith("."):
            blocks[-1].lines.append(Line(unescaped(line)))
            continue
        macro, _, rest = line[1:].partition(" ")
        words = unescaped(rest).split()
        if macro in BLOCK_MACROS:
            blocks.append(Block(macro, words))
        elif macro in WORD_MACROS:
            punctuation = [Line(words.pop())] if words and words[-1] in PUNCTUATION else []
            blocks[-1].lines += [Line(printed([macro, *words]), is_code=True), *punctuation]
        elif macro not in IGNORED_MACROS:
            raise ValueError(f"unknown macro .{macro}")
    return blocks
