"""The page of the JavaScript reference. `deno doc` finds the declarations and their comments in `mod.d.ts`."""

import json
import os
import re
import subprocess
import tempfile
import textwrap
from collections import defaultdict
from pathlib import Path
from typing import Any

from conversion import code_block, convert
from entries import entry_heading

DENO = Path(__file__).resolve().parents[3] / ".venv/bin/deno"
FIRST = ["Locks", "Lease", "Run"]
START = """\
# JavaScript API

The exports of the package `swift-distributed-locks`. [Locks in Deno and Node](../docs/start/javascript.md) shows how to
use them."""

Declaration = dict[str, Any]
"""A class, interface, type, function or member in the JSON of `deno doc`."""


def exports(source: str) -> dict[str, list[Declaration]]:
    """The declarations of each name. A function has one for each overload."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "mod.d.ts").write_text(source, encoding="utf-8")
        command = [str(DENO), "doc", "--json", "--no-config", "mod.d.ts"]
        environment = os.environ | {"DENO_DIR": folder, "DENO_NO_UPDATE_CHECK": "1"}
        output = subprocess.run(command, cwd=folder, env=environment, check=True, stdout=subprocess.PIPE).stdout
    [module] = json.loads(output)["nodes"].values()
    return {symbol["name"]: symbol["declarations"] for symbol in module["symbols"]}


def members(declaration: Declaration) -> dict[str, list[Declaration]]:
    """In the order of the source, without those such as `slot?: undefined`, which only keep the cases of a union apart."""
    found = [member for kind in ("constructors", "properties", "methods") for member in declaration["def"].get(kind, [])]
    by_name = defaultdict(list)
    for member in sorted(found, key=lambda member: member["location"]["line"]):
        if member.get("tsType", {}).get("repr") != "undefined":
            by_name[member["name"]].append(member)
    return by_name


def signature(declaration: Declaration, lines: list[str]) -> str:
    """The declaration as the source has it. A class or an interface is shown without its body."""
    first = declaration["location"]["line"]
    has_body = declaration.get("kind") in ("class", "interface")
    text = ""
    for line in lines[first:]:
        text += f"{line}\n"
        if has_body and "{" in line:
            text = text.rpartition("{")[0]
            break
        if line.endswith(";") and text.count("{") == text.count("}"):
            break
    return textwrap.dedent(text).removeprefix("export ").rstrip()


def description(name: str, overloads: list[Declaration], lines: list[str], exported: list[str]) -> list[str]:
    """The signatures, their comments, and links to the types in them."""
    code = "\n".join(signature(overload, lines) for overload in overloads)
    comments = [overload["jsDoc"] for overload in overloads if "jsDoc" in overload]
    if any("tags" in comment for comment in comments):
        raise ValueError(f"the comment of {name} has JSDoc tags, which the reference would not show")
    written = [code_block(code, "ts"), *(convert(comment["doc"], str).rstrip() for comment in comments)]
    types = [word for word in dict.fromkeys(re.findall(r"\w+", code)) if word in exported and word != name]
    if types:
        written.append(f"See {', '.join(f'[`{word}`](#{word})' for word in types)}.")
    return written


def javascript_reference(source: str) -> str:
    """Returns the page for the source of `mod.d.ts`: the main types, and then the others in their order."""
    declarations = exports(source)
    names = [name for name in FIRST if name in declarations] + [name for name in declarations if name not in FIRST]
    lines = source.split("\n")
    written = [START]
    for name in names:
        written += [f'## `{name}` {{ id="{name}" }}', *description(name, declarations[name], lines, names)]
        for member, overloads in members(declarations[name][0]).items():
            heading = entry_heading(f"`{name}.{member}`".replace(".[", "["), name=member, anchor=f"{name}.{member.strip('[]')}")
            written += [heading, *description(member, overloads, lines, names)]
    return "\n\n".join(written) + "\n"
