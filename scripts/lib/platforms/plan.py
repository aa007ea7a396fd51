# SPDX-License-Identifier: Apache-2.0
"""Reads from the manifest what the modules of this package are, and how they are compiled."""

import dataclasses
import json
import os
import pathlib
import subprocess
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[3]
BUILD = ROOT / ".build"
PRODUCTS = pathlib.Path(os.environ["DLOCK_PRODUCTS"])
"""The folder of the native debug build, as SwiftPM names it."""


@dataclasses.dataclass(frozen=True)
class Module:
    name: str
    files: list[pathlib.Path]
    options: list[str]
    needs: set[str]
    """The targets that it depends on."""


@dataclasses.dataclass(frozen=True)
class Plan:
    modules: dict[str, Module]
    """The Swift modules of a plain checkout: the sources, the examples and the portable tests."""
    c_folders: dict[str, pathlib.Path]
    """Its C modules."""
    c_maps: set[pathlib.Path]
    """The module maps of all C modules, also those of dependencies."""


def manifest() -> Any:
    """The manifest as `swift test` in the check reads it."""
    environment = {name: value for name, value in os.environ.items() if name != "DISTRIBUTED_LOCKS_CHECK"}
    environment["DISTRIBUTED_LOCKS_WARNINGS_AS_ERRORS"] = "1"
    # In a folder of its own, since `swift test` keeps the usual one locked while its tests run.
    command = ["swift", "package", "--scratch-path", str(BUILD / "platforms/manifest"), "dump-package"]
    result = subprocess.run(command, cwd=ROOT, env=environment, check=True, stdout=subprocess.PIPE)
    return json.loads(result.stdout)


def swift_files(target: Any, folder: pathlib.Path) -> list[pathlib.Path]:
    excluded = [folder / path for path in target["exclude"]]
    files = [path for path in sorted(folder.rglob("*.swift")) if not any(map(path.is_relative_to, excluded))]
    if target["resources"]:
        files.append(PRODUCTS / f"{target['name']}.build/DerivedSources/resource_bundle_accessor.swift")
    return files


def language_options(target: Any) -> list[str]:
    options = ["-swift-version", "6", "-package-name", "swift_distributed_locks", "-DDEBUG"]
    for setting in target["settings"]:
        match setting["kind"]:
            case {"enableUpcomingFeature": {"_0": feature}}:
                options += ["-enable-upcoming-feature", feature]
            case {"treatWarning": {"_0": group, "_1": "warning"}}:
                options += ["-Wwarning", group]
            case {"swiftLanguageMode": {"_0": "6"}} | {"treatAllWarnings": _}:
                pass
            case other:
                raise SystemExit(f"scripts/platforms: {target['name']} has an unknown setting: {other}")
    return options


def dependencies(target: Any) -> set[str]:
    return {entry[kind][0] for entry in target["dependencies"] for kind in ("byName", "target") if kind in entry}


def read() -> Plan:
    """Needs a debug build with tests."""
    package = manifest()
    # The build of `swift test` lacks swift-configuration. The code of that trait is the same on all systems.
    traits = [f"-D{trait['name']}" for trait in package["traits"] if trait["name"] not in ("default", "ConfigurationSupport")]
    modules: dict[str, Module] = {}
    c_folders: dict[str, pathlib.Path] = {}
    for target in package["targets"]:
        name = target["name"]
        folder = ROOT / (target.get("path") or f"Sources/{name}")
        files = swift_files(target, folder)
        if not files:
            c_folders[name] = folder
            continue
        options = language_options(target) + traits
        if not (folder / "main.swift").exists():
            options.append("-parse-as-library")
        modules[name] = Module(name, files, options, dependencies(target))
    c_maps = {*BUILD.glob("checkouts/*/Sources/*/include/module.modulemap"), *PRODUCTS.glob("*.build/module.modulemap")}
    return Plan(modules, c_folders, c_maps)
