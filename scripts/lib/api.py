# SPDX-License-Identifier: Apache-2.0
"""Lists the public declarations of libraries.

    api.py GRAPHS LISTS [--check] MODULE...

GRAPHS has the symbol graphs. LISTS/MODULE.txt is the list of a module as it is: one declaration a line, after the type that
has it. Two things stand there in words that are not Swift, since others notice when they change:

* `required func …`: a requirement of a protocol without a default, which every conforming type of others has to meet itself;
* `is Hashable`: a conformance.
"""

import json
import pathlib
import sys
from typing import Any

OWN_TO_THE_COMPILER = {"BitwiseCopyable", "Copyable", "Escapable", "SendableMetatype"}
"""Conformances that no declaration says, and that follow from others."""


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
            lines.add(f"{place + ': ' if place else ''}{mark}{' '.join(text.split())}")
        for relation in relations.get("conformsTo", []):
            protocol = names.get(relation["target"]) or relation["targetFallback"].split(".", 1)[1]
            if relation["source"] in names and protocol not in OWN_TO_THE_COMPILER:
                lines.add(f"{names[relation['source']]}: is {protocol}")
    return lines


def main() -> int:
    graphs, lists, *rest = sys.argv[1:]
    folder = pathlib.Path(lists)
    stale = []
    for module in (word for word in rest if not word.startswith("--")):
        lines = declarations(pathlib.Path(graphs), module)
        text = "\n".join(sorted(lines)) + "\n"
        path = folder / f"{module}.txt"
        if "--check" not in rest:
            path.write_text(text)
        elif not path.exists() or path.read_text() != text:
            stale.append(str(path))
    if stale:
        print(f"{', '.join(stale)}: not the public API as it is; run scripts/api, and look at what has changed", file=sys.stderr)
    return 1 if stale else 0


if __name__ == "__main__":
    sys.exit(main())
