# SPDX-License-Identifier: Apache-2.0
"""Type-checks the package for other systems: see scripts/platforms. Prints each error and warning, and exits with 1 if there is one."""

import argparse
import concurrent.futures
import graphlib
import os
import pathlib
import re
import sys
import time

import plan
from compiler import Compiler, Word, write
from systems import SYSTEMS

SEES_C_LIBRARY = re.compile(r"\bimport (SystemCLibrary|Glibc|Musl|Foundation\w*|Dispatch|C[A-Z]\w*)\b|^ *#if ", re.MULTILINE)


def blind_spots(compiler: Compiler) -> list[str]:
    """Compiles lines that are known to be wrong, and one that is right. Returns what the compiler has judged otherwise."""
    system = compiler.system
    lines = [f"import {system.library}", "import Testing", "@Test func right() { #expect(getpid() > 0) }"]
    lines += [f"func wrong{number}() {{ {line} }}" for number, line in enumerate(system.wrong_lines)]
    for number, line in enumerate(system.wrong_lines):
        lines.append(f"@Test func wrongTest{number}() {{ #expect({{ {line}; return true }}()) }}")
    found = compiler.swift("-typecheck", compiler.source(write(compiler.folder / "wrong.swift", "\n".join(lines))))
    rejected = {int(number) for number in re.findall(r"wrong\.swift:(\d+):\d+: error", "\n".join(found))}
    spots = [line for number, line in enumerate(lines, 1) if (number in rejected) != ("func wrong" in line)]
    if not compiler.clang(write(compiler.folder / "wrong.c", system.wrong_c), compiler.folder):
        spots.append(system.wrong_c)
    return [f"error: the check misjudges: {line}" for line in spots]


def declare(compiler: Compiler) -> list[str]:
    """Makes the modules that others import. Without function bodies, so that an error in one does not hide the modules behind it."""
    if found := compiler.prepare() or blind_spots(compiler):
        return found
    modules = compiler.plan.modules
    needed = {name for module in modules.values() for name in module.needs} & set(modules)
    for name in graphlib.TopologicalSorter({name: modules[name].needs & needed for name in needed}).static_order():
        files = map(compiler.source, modules[name].files)
        found = compiler.emit(name, "-experimental-skip-all-function-bodies", "-enable-testing", *modules[name].options, *files)
        if errors := [line for line in found if "error: " in line]:
            return errors
    return []


def check(compiler: Compiler, module: plan.Module) -> list[str]:
    """Only the C library differs between Linux systems, so for those the test files that do not import it are left
    to the ordinary build. The sources that do not import it are checked once for Arm, with musl."""
    library = compiler.system.library
    checks_all = library == "Darwin" or (library == "Musl" and not module.name.endswith("Tests"))
    words: list[Word] = [*module.options, "-enable-testing"]
    for path in module.files:
        words += ["-primary-file"] if not checks_all and SEES_C_LIBRARY.search(path.read_text()) else []
        words.append(compiler.source(path))
    if not checks_all and "-primary-file" not in words:
        return []
    return compiler.swift("-typecheck", "-module-name", module.name, *words)


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/platforms")
    parser.add_argument("--headers", type=pathlib.Path, required=True)
    parser.add_argument("systems", nargs="*")
    options = parser.parse_args()
    if unknown := set(options.systems) - set(SYSTEMS):
        parser.error(f"unknown system {', '.join(sorted(unknown))}; there are {', '.join(SYSTEMS)}")
    start = time.monotonic()
    package = plan.read()
    compilers = [Compiler(name, SYSTEMS[name], package, options.headers.resolve()) for name in options.systems or SYSTEMS]
    largest_first = sorted(package.modules.values(), key=lambda module: -len(module.files))
    c_files = {path: folder for folder in package.c_folders.values() for path in folder.rglob("*.c")}
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        jobs = {compiler: [pool.submit(declare, compiler)] for compiler in compilers}
        for compiler in compilers:
            if not jobs[compiler][0].result():
                jobs[compiler] += [pool.submit(check, compiler, module) for module in largest_first]
                jobs[compiler] += [pool.submit(compiler.clang, path, folder) for path, folder in c_files.items()]
    count = 0
    for compiler in compilers:
        found = {line.replace(f"{compiler.folder}/copy/", "") for job in jobs[compiler] for line in job.result()}
        for line in sorted(found):
            print(f"{compiler.name}: {line}")
        print(f"{compiler.name}: {len(found)} errors")
        count += len(found)
    print(f"{len(package.modules)} Swift modules and {len(c_files)} C files in {time.monotonic() - start:.0f} s")
    return 1 if count else 0


if __name__ == "__main__":
    sys.exit(main())
