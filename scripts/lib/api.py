# SPDX-License-Identifier: Apache-2.0
"""Lists the public declarations of libraries, and compares them with the promised ones.

    api.py GRAPHS LISTS [--check] MODULE...

GRAPHS has the symbol graphs. LISTS/MODULE.txt is the list of a module as it is: one declaration a line, after the type that
has it. Three things stand there in words that are not Swift, since others notice when they change:

* `required func …`: a requirement of a protocol without a default, which every conforming type of others has to meet itself;
* `is Hashable`: a conformance;
* `… // deprecated: …`: an old spelling, with its new name.

LISTS/promised/COMMIT/MODULE.txt is such a list as it was at a commit whose declarations are promised. It is never written here.
"""

import json
import pathlib
import re
import sys
from collections.abc import Iterator
from typing import Any

OWN_TO_THE_COMPILER = {"BitwiseCopyable", "Copyable", "Escapable", "SendableMetatype"}
"""Conformances that no declaration says, and that follow from others."""
FORMER_HOMES = {"DistributedLocks": ["FileLocks"]}
"""For a module, those that only export it now: it has what they promised."""
DEPRECATED = " // deprecated"
REQUIRED = re.compile(r"^(?P<type>[^:]+): required ")
CASE = re.compile(r"^(?P<type>[^:]+): case ")
EXHAUSTIVE = re.compile(r"^(?:(?P<outer>[^:]+): )?(?:indirect )?enum (?P<name>\w+)")
PROTOCOL = re.compile(r"^protocol (?P<name>\w+)")
TYPE = re.compile(r"^(?:final )?(?:struct|class|enum|protocol) (?P<name>\w+)")
ALIAS = re.compile(r"typealias (?P<old>\w+) = (?P<new>\w+)")
ADVICE = """\
A program that was written against these declarations does not compile any more. For each of them:
* keep the old spelling beside the new one, in the folder Deprecated of its module, marked with
  @available(*, deprecated, renamed: "the new name");
* give a new requirement of a protocol a default; a new case needs an enum of its own, or a value beside the old ones;
* if old code does not notice the change (a new parameter with a default, say), write "- the old line" and below it
  "+ the new line" into {changed}."""


def declarations(graphs: pathlib.Path, module: str) -> set[str]:
    """All public declarations of a module, also those that it adds to types of others."""
    lines = set()
    for path in [graphs / f"{module}.symbols.json", *graphs.glob(f"{module}@*.symbols.json")]:
        graph = json.loads(path.read_text())
        names = {symbol["identifier"]["precise"]: ".".join(symbol["pathComponents"]) for symbol in graph["symbols"]}
        relations: dict[str, list[dict[str, Any]]] = {}
        for relation in graph["relationships"]:
            relations.setdefault(relation["kind"], []).append(relation)
        with_default = {relation["target"] for relation in relations.get("defaultImplementationOf", [])}
        required = {relation["source"] for relation in relations.get("requirementOf", [])} - with_default
        for symbol in graph["symbols"]:
            text = "".join(fragment["spelling"] for fragment in symbol.get("declarationFragments", []))
            place = ".".join(symbol["pathComponents"][:-1])
            mark = "required " if symbol["identifier"]["precise"] in required else ""
            lines.add(f"{place + ': ' if place else ''}{mark}{' '.join(text.split())}{deprecation(symbol)}")
        for relation in relations.get("conformsTo", []):
            protocol = names.get(relation["target"]) or relation["targetFallback"].split(".", 1)[1]
            if relation["source"] in names and protocol not in OWN_TO_THE_COMPILER:
                lines.add(f"{names[relation['source']]}: is {protocol}")
    return lines


def deprecation(symbol: dict[str, Any]) -> str:
    """What a list says behind a deprecated declaration: its new name, or how else the compiler helps."""
    for rule in symbol.get("availability", []):
        if rule.get("isUnconditionallyDeprecated"):
            return f"{DEPRECATED}: {rule.get('renamed') or rule.get('message') or ''}".rstrip()
    return ""


def read(path: pathlib.Path) -> set[str]:
    """The declarations of a list, without what is said of deprecated ones."""
    return {line.split(DEPRECATED)[0] for line in path.read_text().splitlines()}


def harmless(path: pathlib.Path) -> dict[str, str]:
    """The declarations that changed in a way that old code does not notice: the old line and the new one."""
    changes = {}
    old = None
    for number, line in enumerate([*path.read_text().splitlines(), ""], 1):
        if line.startswith("- ") and old is None:
            old = line[2:]
        elif line.startswith("+ ") and old is not None:
            changes[old] = line[2:]
            old = None
        elif old is not None or (line and not line.startswith("#")):
            sys.exit(f'{path}:{number}: say "- the old line", and below it "+ the new line"')
    return changes


def respelled(promised: set[str], today: set[str]) -> set[str]:
    """The promised declarations, with the new name of each promised type whose old name is a typealias now."""
    aliases = {match["old"]: match["new"] for match in map(ALIAS.fullmatch, today) if match}
    renamed = {match["name"] for match in map(TYPE.match, promised) if match} & aliases.keys()
    return {re.sub(r"\w+", lambda word: aliases[word[0]] if word[0] in renamed else word[0], line) for line in promised}


def broken(promised: set[str], today: set[str], changes: dict[str, str]) -> Iterator[str]:
    """What a program that was written against the promised declarations would stumble over."""
    promised = respelled(promised, today)
    for line in sorted(promised):
        kept = {line, changes.get(line, line), REQUIRED.sub(r"\g<type>: ", line)}
        if not kept & today:
            yield f"gone: {line}"
    enums = {
        ".".join(filter(None, match.group("outer", "name"))) for match in map(EXHAUSTIVE.match, promised) if match
    }
    protocols = {match["name"] for match in map(PROTOCOL.match, promised) if match}
    for line in sorted(today - promised - set(changes.values())):
        case, requirement = CASE.match(line), REQUIRED.match(line)
        if case and case["type"] in enums:
            yield f"new, so that a switch over all cases ends with an error: {line}"
        if requirement and requirement["type"] in protocols:
            yield f"new, so that a type of others does not conform any more: {line}"


def main() -> int:
    graphs, lists, *rest = sys.argv[1:]
    folder = pathlib.Path(lists)
    changed = folder / "promised" / "changed.txt"
    changes = harmless(changed)
    stale, complaints = [], []
    for module in (word for word in rest if not word.startswith("--")):
        lines = declarations(pathlib.Path(graphs), module)
        text = "\n".join(sorted(lines)) + "\n"
        path = folder / f"{module}.txt"
        if "--check" not in rest:
            path.write_text(text)
        elif not path.exists() or path.read_text() != text:
            stale.append(str(path))
        complaints += [f"{module}: {line} has no new name" for line in sorted(lines) if line.endswith(DEPRECATED + ":")]
        today = {line.split(DEPRECATED)[0] for line in lines}
        for version in sorted(path for path in (folder / "promised").iterdir() if path.is_dir()):
            homes = [version / f"{name}.txt" for name in FORMER_HOMES.get(module, [])]
            if not (version / f"{module}.txt").exists():
                continue  # The module came later.
            promises = [read(path) for path in [version / f"{module}.txt", *filter(pathlib.Path.exists, homes)]]
            complaints += [f"{module}, since {version.name}: {line}" for line in broken(set().union(*promises), today, changes)]
    if stale:
        print(f"{', '.join(stale)}: not the public API as it is; run scripts/api, and look at what has changed", file=sys.stderr)
    if complaints:
        print("\n".join(complaints), ADVICE.format(changed=changed), sep="\n", file=sys.stderr)
    return 1 if stale or complaints else 0


if __name__ == "__main__":
    sys.exit(main())
