"""Writes the manual page: man.py DLOCK TEMPLATE >dlock.1

The commands, their options and the exit codes come from the help of the program DLOCK. The other sections are in TEMPLATE.
"""

import dataclasses
import json
import re
import subprocess
import sys
from typing import Any

# Described once, before the commands.
COMMON = ("store", "version", "help")


def escaped(text: str) -> str:
    """A text with the signs that troff would take for commands, or print as others."""
    text = text.replace("\\", "\\e").replace("'", "\\(aq").replace("-", "\\-")
    return "\\&" + text if text.startswith(".") else text


def paragraphs(text: str) -> list[str]:
    """The paragraphs of a help text. Indented lines stay as they are."""
    lines: list[str] = []
    for part in text.split("\n\n") if text else []:
        head, _, rest = part.partition("\n")
        lines += [".Pp", escaped(head)]
        if rest:
            lines += [".Bd -literal -offset indent -compact", *(escaped(line.removeprefix("  ")) for line in rest.split("\n")), ".Ed"]
    return lines


def usage_line(usage: str) -> str:
    """A line of the synopsis: `dlock run [<options>] <name>`."""
    words = usage.split()
    macros = [f".Nm {words[0]}"]
    for word in words[1:]:
        inner = word.strip("[]")
        if inner == "...":
            macro = "..."
        elif inner.startswith("<"):
            macro = f"Ar {inner.strip('<>')}"
        else:
            macro = f"Fl {inner[1:]}" if inner.startswith("-") else f"Cm {inner}"
        macros.append(macro if word == inner else f"Oo {macro} Oc")
    return " ".join(macros)


@dataclasses.dataclass(frozen=True)
class Option:
    """An option as the help describes it."""

    name: str
    spellings: str
    text: str
    section: str = dataclasses.field(compare=False)
    """Its heading in the help; empty if it has none."""

    @staticmethod
    def read(argument: dict[str, Any]) -> "Option":
        names = sorted((("-" if name["kind"] == "long" else "") + name["name"] for name in argument["names"]), key=len)
        value = f" Ar {argument['valueName']}" if argument["kind"] == "option" else ""
        default = argument.get("defaultValue")
        text = argument["abstract"] + (f" (default: {default})" if default else "")
        return Option(names[-1].lstrip("-"), " , ".join(f"Fl {name}" for name in names) + value, text, argument.get("sectionTitle", ""))

    @property
    def lines(self) -> list[str]:
        return [f".It {self.spellings}", escaped(self.text)]


def option_list(options: list[Option]) -> list[str]:
    if not options:
        return []
    return [".Bl -tag -width Ds", *(line for option in options for line in option.lines), ".El"]


class Page:
    """The generated parts of the page."""

    def __init__(self, program: str) -> None:
        self.program = program
        self.root: dict[str, Any] = json.loads(self.output("--experimental-dump-help"))["command"]
        self.commands = [command for command in self.root["subcommands"] if command["commandName"] != "help"]

    def output(self, *arguments: str) -> str:
        return subprocess.run([self.program, *arguments], check=True, capture_output=True, text=True).stdout

    def usages(self, command: str) -> list[str]:
        """The lines below `USAGE:` in the help of a command."""
        text = re.search(r"^USAGE: (.+?)\n\n", self.output(command, "--help"), re.MULTILINE | re.DOTALL)
        if text is None:
            sys.exit(f"the help of {command} has no usage")
        return [line.strip() for line in text.group(1).split("\n")]

    @property
    def synopsis(self) -> list[str]:
        return [usage_line(line) for command in self.commands for line in self.usages(command["commandName"])]

    @property
    def command_list(self) -> list[str]:
        """A section for each command. An option that means the same as with `dlock run`, the first command, is only named."""
        first = self.options(self.commands[0])
        common = [option for option in first if option.name in COMMON]
        lines = ["All commands have these options:", *option_list(common)]
        for command in self.commands:
            options = [option for option in self.options(command) if option.section or option not in common]
            lines += [f".Ss dlock {command['commandName']}", escaped(command["abstract"]), *paragraphs(command.get("discussion", ""))]
            for section in dict.fromkeys(option.section for option in options):
                lines += [".Pp", f".Sy {section}"] if section else []
                members = [option for option in options if option.section == section]
                known = [option for option in members if option in first and command is not self.commands[0]]
                lines += option_list([option for option in members if option not in known])
                if known:
                    names = ", ".join(f"\\-\\-{escaped(option.name)}" for option in known)
                    lines += [".Pp", f"{names}: as with dlock run."]
        return lines

    @staticmethod
    def options(command: dict[str, Any]) -> list[Option]:
        return [Option.read(argument) for argument in command["arguments"] if argument["kind"] != "positional" and argument["shouldDisplay"]]

    @property
    def exit_status(self) -> list[str]:
        head, _, rest = self.root["discussion"].partition("Exit codes")[2].partition(":\n")
        codes = [re.split(r" {2,}", line.strip(), maxsplit=1) for line in rest.strip("\n").split("\n")]
        explanation = head.strip(" ()").removeprefix("'run' ")
        return [
            f"dlock run {escaped(explanation)}.",
            "These exit codes are those of dlock itself:",
            ".Bl -tag -width Ds",
            *(line for code, text in codes for line in (f".It {code}", escaped(text[0].upper() + text[1:] + "."))),
            ".El",
        ]


def main() -> None:
    program, template = sys.argv[1:]
    page = Page(program)
    parts = {"@SYNOPSIS@": page.synopsis, "@COMMANDS@": page.command_list, "@EXIT_STATUS@": page.exit_status}
    with open(template, encoding="utf-8") as file:
        for line in file.read().splitlines():
            print("\n".join(parts.get(line, [line])))


if __name__ == "__main__":
    main()
