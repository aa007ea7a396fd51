"""The page of the command's reference, from the manual page. Each command, option and variable gets a heading."""

import html
import re

import mdoc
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


def prose(lines: list[mdoc.Line]) -> str:
    text = " ".join(f"`{line.text}`" if line.is_code else HELP_SYNTAX.sub(help_syntax, line.text) for line in lines)
    return re.sub(r"(?<=`) (?=[.,:;]( |$))", "", text)


def paragraph(lines: list[mdoc.Line]) -> str:
    """Links the options that a command shares with `dlock run` to their entries there."""
    if len(lines) != 1 or not lines[0].text.endswith(SHARED_OPTIONS):
        return prose(lines)
    options = lines[0].text.removesuffix(SHARED_OPTIONS).split(", ")
    links = [f"[`{option}`](#dlock-run{option})" for option in options]
    return f"{', '.join(links)}: as with `dlock run`.\n{NOT_SEARCHED}"


def option_heading(spellings: str, command: str) -> str:
    """The long name comes first, because the search ranks a heading by the position of the word."""
    *short_names, long_form = re.split(r", (?=-)", spellings)
    name = long_form.split()[0]
    title = ", ".join(f"`{form}`" for form in [long_form, *short_names])
    return entry_heading(f"{title} <small>{command}</small>", name=name, anchor=command.replace(" ", "-") + name)


def item(block: mdoc.Block, command: str) -> str:
    tag = mdoc.printed(block.arguments)
    names = tag.split(", ")
    title = ", ".join(f"`{name}`" for name in names)
    match block.arguments[0]:
        case "Fl":
            return f"{option_heading(tag, command)}\n\n{prose(block.lines)}"
        case "Ev":
            return f"{entry_heading(title, name=names[0], anchor=names[0])}\n\n{prose(block.lines)}"
        case _:
            return f"* {title}: {prose(block.lines)}"


def command_reference(source: str) -> str:
    """Returns the page for the source of `dlock.1`. The lines of its synopsis go to the sections of their commands."""
    written = [START]
    usages: list[str] = []
    command = "dlock"
    for block in mdoc.parse(source):
        title = " ".join(block.arguments)
        match block.macro:
            case "Sh" if title in ("NAME", "SYNOPSIS"):
                usages = [line.text for line in block.lines]
            case "Sh":
                command = "dlock"
                written += [f"## {title.capitalize()}", prose(block.lines)]
            case "Ss":
                command = title
                usage = "\n".join(line for line in usages if f"{line} ".startswith(f"{command} "))
                written += [f"## `{command}`", prose(block.lines), code_block(usage, "text")]
            case "Sy":
                written += [f"**{title}**\n{NOT_SEARCHED}", prose(block.lines)]
            case "Bd":
                written.append(code_block("\n".join(line.text for line in block.lines), "text"))
            case "It":
                written.append(item(block, command))
            case _:
                written.append(paragraph(block.lines))
    return "\n\n".join(filter(None, written)) + "\n"
