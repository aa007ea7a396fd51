# SPDX-License-Identifier: Apache-2.0
"""Reads from SwiftPM what the modules of this package are, and how it compiles them."""

import dataclasses
import itertools
import json
import os
import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[3]
BUILD = ROOT / ".build/tests"


@dataclasses.dataclass(frozen=True)
class Module:
    name: str
    files: list[pathlib.Path]
    options: list[str]
    needs: set[str]
    """The Swift modules that it can import."""


@dataclasses.dataclass(frozen=True)
class Plan:
    modules: dict[str, Module]
    """The Swift modules of a plain checkout: the sources, the examples and the portable tests."""
    c_folders: dict[str, pathlib.Path]
    """Its C modules."""
    c_maps: set[pathlib.Path]
    """The module maps of all C modules, also those of dependencies."""


def portable_targets() -> dict[str, pathlib.Path]:
    """The targets of the manifest without the switch of the check, with their folders."""
    environment = {name: value for name, value in os.environ.items() if name != "DISTRIBUTED_LOCKS_CHECK"}
    text = subprocess.run(["swift", "package", "--scratch-path", BUILD, "dump-package"], cwd=ROOT, env=environment, check=True, stdout=subprocess.PIPE).stdout
    return {
        target["name"]: ROOT / (target.get("path") or f"Sources/{target['name']}")
        for target in json.loads(text)["targets"]
    }


def language_options(words: list[str]) -> list[str]:
    options = [word for word in words if re.fullmatch("-D[A-Za-z_]+|-parse-as-library", word)]
    for word, value in itertools.pairwise(words):
        if word in ("-enable-upcoming-feature", "-swift-version", "-package-name", "-Wwarning"):
            options += [word, value]
    return options


def read() -> Plan:
    """Needs a debug build with tests."""
    targets = portable_targets()
    modules: dict[str, Module] = {}
    c_maps: set[pathlib.Path] = set()
    inputs: list[pathlib.Path] = []
    for line in (BUILD / "debug.yaml").read_text().splitlines():
        if line.startswith("    inputs: "):
            inputs = [pathlib.Path(path) for path in json.loads(line.partition(": ")[2])]
        if not (line.startswith("    args: [") and '"-module-name"' in line and '"-emit-module"' in line):
            continue
        words = json.loads(line.partition(": ")[2])
        name = words[words.index("-module-name") + 1]
        if name in targets:
            c_maps |= {pathlib.Path(word.partition("=")[2]) for word in words if word.startswith("-fmodule-map-file=")}
            files = [path for path in inputs if path.suffix == ".swift"]
            modules[name] = Module(name, files, language_options(words), {path.stem for path in inputs if path.suffix == ".swiftmodule"})
    c_folders = {name: folder for name, folder in targets.items() if any(folder.glob("*.c"))}
    if missing := set(targets) - set(modules) - set(c_folders):
        raise SystemExit(f"scripts/platforms: the build plan lacks {', '.join(sorted(missing))}")
    return Plan(modules, c_folders, c_maps)
