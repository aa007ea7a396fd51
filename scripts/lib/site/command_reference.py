"""The page of the command's reference, from the manual page. Each command, option and variable gets a heading.

mandoc converts the manual page to HTML. Its classes are the names of the macros; its style sheet, mandoc.css, lists them.
"""

import html
import re
import subprocess
from xml.etree.ElementTree import Element, fromstring

from conversion import code_block
from entries import entry_heading

START = """\
# Command reference

The commands and options of `dlock`, as in `dlock COMMAND --help` and `man dlock`.
[The `dlock` command](../docs/start/dlock.md) shows how to use them."""

# The help is plain text. It quotes commands, and names options, variables and pages without any markup.
HELP_SYNTAX = re.compile(
    r"(?<!\w)'(?P<quoted>[^']+)'(?!\w)"
    r"|(?P<page>docs/[\w/-]+\.md(#[\w-]+)?)"
    r"|(?<![\w-])(?P<word>--[a-z][a-z-]*|-[a-zA-Z]\b|DLOCK_\w+)"
    r"|[\\`*_\[\]{}<>&]"
)
SHARED_OPTIONS = ": as with dlock run."
# For paragraphs between the entries, which the search would count as a part of the entry above them.
NOT_SEARCHED = '{ data-search-exclude="true" }'


def help_syntax(match: re.Match[str]) -> str:
    if code := match["quoted"] or match["word"]:
        return f"`{code}`"
    if page := match["page"]:
        return f"[{page}](../{page})"
    return html.escape(match[0]) if match[0] in "<>&" else f"\\{match[0]}"


def read_manual(source: str) -> Element:
    # Not `-W warning`, which depends on the clock: a date in the future is one.
    command = ["mandoc", "-T", "html", "-K", "utf-8", "-W", "error", "-O", "fragment"]
    result = subprocess.run(command, input=source, capture_output=True, encoding="utf-8", check=False)
    if result.returncode != 0:
        raise ValueError(result.stderr.strip())
    manual = fromstring(f"<body>{result.stdout}</body>")
    # Arguments are written as in the help: `<name> ...`.
    for argument in manual.iterfind(".//*[@class='Ar']"):
        argument.text = re.sub(r"^\S+", r"<\g<0>>", plain(argument))
    return manual


def plain(element: Element) -> str:
    return " ".join("".join(element.itertext()).split())


def prose(element: Element) -> str:
    for inner in element.iterfind(".//*"):
        if inner.tag not in ("a", "code", "span", "var"):
            raise ValueError(f"cannot show <{inner.tag}> within a text: {plain(element)}")
    text = HELP_SYNTAX.sub(help_syntax, element.text or "")
    for child in element:
        text += f"`{plain(child)}`" + HELP_SYNTAX.sub(help_syntax, child.tail or "")
    return " ".join(text.split())


def paragraph(element: Element) -> str:
    """A bold paragraph is the title of a group of options. Those shared with `dlock run` link to their entries there."""
    text = plain(element)
    bold = element.find(".//*[@class='Sy']")
    if bold is not None and plain(bold) == text:
        return f"**{text}**\n{NOT_SEARCHED}"
    if not text.endswith(SHARED_OPTIONS):
        return prose(element)
    options = text.removesuffix(SHARED_OPTIONS).split(", ")
    links = [f"[`{option}`](#dlock-run{option})" for option in options]
    return f"{', '.join(links)}: as with `dlock run`.\n{NOT_SEARCHED}"


def option_heading(spellings: str, command: str) -> str:
    """The long name comes first, because the search ranks a heading by the position of the word."""
    *short_names, long_form = re.split(r", (?=-)", spellings)
    name = long_form.split()[0]
    title = ", ".join(f"`{form}`" for form in [long_form, *short_names])
    return entry_heading(f"{title} <small>{command}</small>", name=name, anchor=command.replace(" ", "-") + name)


def item(term: Element, description: Element, command: str) -> str:
    names = plain(term).split(", ")
    title = ", ".join(f"`{name}`" for name in names)
    if term.find(".//*[@class='Fl']") is not None:
        return f"{option_heading(plain(term), command)}\n\n{prose(description)}"
    if term.find(".//*[@class='Ev']") is not None:
        return f"{entry_heading(title, name=names[0], anchor=names[0])}\n\n{prose(description)}"
    return f"* {title}: {prose(description)}"


def blocks(section: Element, command: str) -> list[str]:
    """The text of a section, without its heading and its subsections."""
    written = []
    for element in section[1:]:
        if element.tag == "p":
            written.append(paragraph(element))
        elif element.tag == "dl":
            written += [item(term, description, command) for term, description in zip(element.findall("dt"), element.findall("dd"))]
        elif (example := element.findtext("pre")) is not None:
            written.append(code_block(example, "text"))
        elif element.tag != "section":
            raise ValueError(f"cannot show <{element.tag}>: {plain(element)}")
    return written


def command_reference(source: str) -> str:
    """Returns the page for the source of `dlock.1`. The lines of its synopsis go to the sections of their commands."""
    manual = read_manual(source)
    usages = [plain(usage) for usage in manual.iterfind(".//table[@class='Nm']")]
    written = [START]
    for section in manual.iter("section"):
        title = plain(section[0])
        if section.get("class") == "Ss":
            abstract, *details = blocks(section, title)
            usage = "\n".join(line for line in usages if f"{line} ".startswith(f"{title} "))
            written += [f"## `{title}`", abstract, code_block(usage, "text"), *details]
        elif title not in ("NAME", "SYNOPSIS"):
            written += [f"## {title.capitalize()}", *blocks(section, "dlock")]
    return "\n\n".join(written) + "\n"
