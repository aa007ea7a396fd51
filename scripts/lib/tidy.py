#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Checks how the sources are laid out; prints what is wrong and exits with 1, or says nothing.

* No circle between the folders of a module, nor between modules: if a folder uses a type of another one, that one (and what it
  uses in turn) uses none of the first. Found by the names of types that are declared at the top level of a file.
* The top folders of the core are its layers, and each uses only those before it.
* No circle between the C files of a module, found by the functions that they define and call.
* No file declares types that nothing else uses, unless they are public.
"""

import pathlib
import re
import sys

DECLARATION = re.compile(
    r"^(?:@\w+(?:\([^)]*\))?\s+)*(public |package |internal |fileprivate |private )?(?:final |indirect )*"
    r"(?:struct|class|enum|actor|protocol|typealias) (\w+)",
    re.MULTILINE,
)
EXTENSION = re.compile(r"^(?:public |package |private |fileprivate )?extension (\w+)", re.MULTILINE)
WORD = re.compile(r"\b[A-Z]\w*\b")
C_FUNCTION = re.compile(r"^(?!static|extern)\w[^(\n]*\b(dlock_\w+)\(", re.MULTILINE)
LAYERS = ["Basics", "Store", "LocalStores", "Locks", "Records", "Jobs", "Operating"]
ONLY_LOCAL = ("private ", "fileprivate ")


def without_text(source: str) -> str:
    """The code alone: comments and string literals are blanked out, line by line."""
    source = re.sub(r"/\*.*?\*/", " ", source, flags=re.DOTALL)
    source = re.sub(r'(#*)"""(.*?)"""\1', lambda match: "\n" * match.group(0).count("\n"), source, flags=re.DOTALL)
    lines = []
    for line in source.split("\n"):
        line = re.sub(r'"(?:\\.|[^"\\])*"', '""', line)
        lines.append(line.split("//")[0])
    return "\n".join(lines)


class Module:
    def __init__(self, folder: pathlib.Path) -> None:
        self.name = folder.name
        self.files = {path: without_text(path.read_text()) for path in sorted(folder.rglob("*.swift"))}
        self.folder = folder
        self.declared: dict[str, set[pathlib.Path]] = {}
        """For each type, the files that declare one of that name."""
        for path, code in self.files.items():
            for access, name in DECLARATION.findall(code):
                if access not in ONLY_LOCAL:
                    self.declared.setdefault(name, set()).add(path)

    def room(self, path: pathlib.Path, depth: int) -> str:
        return "/".join(path.relative_to(self.folder).parts[:-1][:depth])

    def uses(self, depth: int) -> dict[str, dict[str, str]]:
        """For each folder of that depth, the other folders of the module it uses, with an example."""
        result: dict[str, dict[str, str]] = {}
        for path, code in self.files.items():
            room = self.room(path, depth)
            own = {name for access, name in DECLARATION.findall(code)}
            for word in sorted(set(WORD.findall(code)) - own):
                homes = {self.room(home, depth) for home in self.declared.get(word, set())}
                if room in homes:
                    continue
                for other in homes:
                    if "" not in (room, other) and not nested(room, other):
                        example = f"{path.relative_to(self.folder)} uses {word}"
                        result.setdefault(room, {}).setdefault(other, example)
        return result


def nested(room: str, other: str) -> bool:
    """Whether one of two folders lies in the other."""
    return f"{room}/".startswith(f"{other}/") or f"{other}/".startswith(f"{room}/")


def circles(uses: dict[str, dict[str, str]]) -> list[list[str]]:
    """The sets of folders each of which can be reached from each other one of the set."""

    def reached(start: str) -> set[str]:
        found: set[str] = set()
        waiting = list(uses.get(start, ()))
        while waiting:
            room = waiting.pop()
            if room not in found:
                found.add(room)
                waiting.extend(uses.get(room, ()))
        return found

    reach = {room: reached(room) for room in uses}
    found = {tuple(sorted({room} | {o for o in reach[room] if room in reach.get(o, ())})) for room in uses if room in reach[room]}
    return [list(circle) for circle in sorted(found)]


def broken_layers(core: Module) -> list[str]:
    strangers = {core.room(path, depth=1) for path in core.files} - {"", *LAYERS}
    if strangers:
        return [f"{core.name}: move {folder} into one of the layers {', '.join(LAYERS)}" for folder in sorted(strangers)]
    return [
        f"{core.name}: the layer {layer} must not use {other}: {example}"
        for layer, others in core.uses(depth=1).items()
        for other, example in others.items()
        if LAYERS.index(other) > LAYERS.index(layer)
    ]


def c_calls(folder: pathlib.Path) -> dict[str, dict[str, str]]:
    """For each C file, the other files whose functions it calls, with an example."""
    files = {path.name: without_text(path.read_text()) for path in sorted(folder.rglob("*.c"))}
    homes = {function: name for name, code in files.items() for function in C_FUNCTION.findall(code)}
    return {
        name: {homes[word]: word for word in re.findall(r"\w+", code) if homes.get(word, name) != name} for name, code in files.items()
    }


def unused_files(module: Module, everything: dict[pathlib.Path, set[str]]) -> list[str]:
    problems = []
    for path, code in module.files.items():
        declared = DECLARATION.findall(code)
        names = {name for access, name in declared if access not in ONLY_LOCAL}
        if not names or any(access == "public " for access, _ in declared):
            continue
        if "@Suite" in code or "@Test" in code or "@main" in code:
            continue
        if any(extended not in names for extended in EXTENSION.findall(code)):
            continue  # What it adds to other types may be what is used.
        if not any(names & words for other, words in everything.items() if other != path):
            problems.append(f"{path}: nothing uses {', '.join(sorted(names))}")
    return problems


def main() -> int:
    root = pathlib.Path(__file__).resolve().parents[2]
    modules = [Module(path) for path in sorted((root / "Sources").iterdir()) if path.is_dir()]
    tests = [Module(path) for path in sorted((root / "Tests").glob("*/*")) if path.is_dir()]
    everything = {path: set(WORD.findall(code)) for module in modules + tests for path, code in module.files.items()}
    problems: list[str] = []
    for module in modules:
        for uses in map(module.uses, (1, 2, 3)):
            for circle in circles(uses):
                problems.append(f"{module.name}: the folders {', '.join(circle)} use each other:")
                problems += [f"    {room} -> {other}: {uses[room][other]}" for room in circle for other in uses[room] if other in circle]
        problems += [f"{module.name}: {', '.join(circle)} call each other" for circle in circles(c_calls(module.folder))]
    problems += broken_layers(next(module for module in modules if module.name == "DistributedLocks"))
    for module in modules + tests:
        problems += unused_files(module, everything)
    print("\n".join(problems), end="\n" if problems else "")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
