# SPDX-License-Identifier: Apache-2.0
"""This machine's compiler, set up for another system.

It gets the real target, so it decides `#if os(...)` and availability itself. The C library is made of zig's headers and of OVERLAY.
The modules of the toolchain and of the dependencies are copies of this machine's, under the name of the target: they keep their
@available marks, but declare what they declare on Linux.
"""

import json
import pathlib
import re
import shutil
import subprocess

from macros import DECLARATIONS, without_macros
from plan import BUILD, ROOT, Plan
from systems import FUTEX, OVERLAY, System

Word = str | pathlib.Path

TARGET_INFO = json.loads(subprocess.run(["swiftc", "-print-target-info"], check=True, stdout=subprocess.PIPE).stdout)
TOOLCHAIN = pathlib.Path(TARGET_INFO["paths"]["runtimeResourcePath"])
HOST: str = TARGET_INFO["target"]["unversionedTriple"]


def write(path: pathlib.Path, text: str) -> pathlib.Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    return path


def problems(command: list[Word]) -> list[str]:
    """The errors and warnings of a compiler. It does not treat warnings as errors itself, since it warns of the missing SDK."""
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    output = result.stdout + result.stderr
    lines = [line for line in output.splitlines() if re.match(r"\S.*: (fatal )?(error|warning): ", line)]
    lines = [line for line in lines if "warning: libc not found for" not in line]
    if result.returncode != 0 and (result.returncode != 1 or not any("error: " in line for line in lines)):
        lines.append(f"error: the compiler failed with {result.returncode}: {output[:1000]}")
    return lines


def padded(triple: str) -> bytes:
    """A spelling of a triple that is as long as this machine's, and so can replace it in a compiled module."""
    architecture, vendor, rest = triple.split("-", 2)
    if vendor == "apple":
        return f"{triple}.".ljust(len(HOST), "0").encode()
    length = len(HOST) - len(f"{architecture}--{rest}")
    return f"{architecture}-{vendor.ljust(length, 'x')[:length]}-{rest}".encode()


class Compiler:
    def __init__(self, name: str, system: System, plan: Plan, headers: pathlib.Path) -> None:
        self.name, self.system, self.plan = name, system, plan
        self.folder = BUILD / "platforms" / name
        self.c_options = ["-nostdlibinc", *system.c_options, *(f"-idirafter{headers / folder}" for folder in system.folders)]
        self.c_module = "Darwin" if system.library == "Darwin" else "SwiftGlibc"
        self.maps: list[pathlib.Path] = []

    def swift(self, *words: Word) -> list[str]:
        command: list[Word] = [TOOLCHAIN / "../../bin/swift-frontend", "-frontend", "-target", self.system.triple]
        command += ["-resource-dir", self.folder / "resources", "-sdk", self.folder / "sdk", "-I", self.folder / "modules"]
        command += ["-module-cache-path", self.folder / "cache", "-disable-objc-interop", "-diagnostic-style", "llvm"]
        command += ["-plugin-path", TOOLCHAIN / "host/plugins"]
        command += ["-in-process-plugin-server-path", TOOLCHAIN / "host/libSwiftInProcPluginServer.so"]
        for option in [*self.c_options, *(f"-fmodule-map-file={path}" for path in self.maps)]:
            command += ["-Xcc", option]
        return problems([*command, *words])

    def emit(self, name: str, *words: Word) -> list[str]:
        return self.swift("-emit-module", "-module-name", name, "-o", self.folder / f"modules/{name}.swiftmodule", *words)

    def clang(self, path: pathlib.Path, target: pathlib.Path) -> list[str]:
        command: list[Word] = [TOOLCHAIN / "../../bin/clang", "-target", self.system.triple, "-fsyntax-only", "-Wall"]
        return problems([*command, "-fno-color-diagnostics", "-DTRAIT_IS_ENABLED", *self.c_options, f"-I{target}/include", path])

    def prepare(self) -> list[str]:
        """Makes everything that the modules of this package import."""
        shutil.rmtree(self.folder, ignore_errors=True)
        for folder in ("modules", "sdk", "resources"):
            (self.folder / folder).mkdir(parents=True)
        (self.folder / "resources/clang").symlink_to(TOOLCHAIN / "clang")
        for path in (TOOLCHAIN / "shims").iterdir():
            write(self.folder / "resources/shims" / path.name, FUTEX if path.stem == "_SynchronizationShims" else path.read_text())
        self.copy_modules()
        self.declare_c_modules()
        return self.make_c_library() + self.make_testing()

    def copy_modules(self) -> None:
        compiled = {path.parent.stem: path for path in TOOLCHAIN.glob(f"linux/*.swiftmodule/{HOST}.swiftmodule")}
        compiled |= {path.stem: path for path in (BUILD / "debug/Modules").glob("*.swiftmodule")}
        for name, path in compiled.items():
            if name != "Glibc" and name not in self.plan.modules:
                data = path.read_bytes().replace(HOST.encode(), padded(self.system.triple), 1)
                (self.folder / f"modules/{name}.swiftmodule").write_bytes(data)

    def declare_c_modules(self) -> None:
        """Ours have their own headers. Those of the toolchain and the dependencies stand for the C library."""
        folder = self.folder / "c"
        includes = "".join(f"#include <{header}.h>\n" for header in self.system.headers.split())
        # MacTypes.h has a Duration, which Apple hides from Swift.
        write(folder / "library.h", f"#define Duration MacDuration\n{includes}#undef Duration\n")
        maps = [f'module {self.c_module} [system] {{ header "library.h" export * }}']
        for name, home in self.plan.c_folders.items():
            headers = " ".join(f'header "{header}"' for header in home.glob("include/*.h"))
            maps.append(f"module {name} {{ {headers} export * }}")
        foreign = {re.findall(r"module (\w+)", path.read_text())[0]: path for path in self.plan.c_maps}
        # Inlined code of the atomics calls what their module declares.
        self.maps.append(foreign.pop("_AtomicsShims"))
        stand_ins = {"SwiftGlibc", "Dispatch", "CDispatch", "CoreFoundation", "_FoundationCShims", "_FoundationICU", *foreign}
        for name in sorted(stand_ins - {self.c_module, *self.plan.c_folders}):
            write(folder / f"{name}.h", '#include "library.h"\n')
            maps.append(f'module {name} [system] {{ header "{name}.h" export * }}')
        self.maps.append(write(folder / "all.modulemap", "\n".join(maps)))

    def make_c_library(self) -> list[str]:
        library = self.system.library
        bare = ["-parse-as-library", "-disable-implicit-concurrency-module-import"]
        bare += ["-disable-implicit-string-processing-module-import"]
        found = self.emit(library, *bare, write(self.folder / "overlay.swift", f"@_exported import {self.c_module}\n{OVERLAY}"))
        # The copied modules import Glibc. `source` hides it from this package.
        if library != "Glibc":
            found += self.emit("Glibc", *bare, write(self.folder / "glibc.swift", f"@_exported import {library}\n"))
        return found

    def make_testing(self) -> list[str]:
        text = (TOOLCHAIN / f"linux/Testing.swiftmodule/{HOST}.swiftinterface").read_text()
        flags = re.findall("swift-module-flags: (.*)", text)[0].replace(f"-target {HOST}", "").split()
        interface = write(self.folder / "Testing.swiftinterface", text.replace(HOST, self.system.triple) + DECLARATIONS)
        output = self.folder / "modules/Testing.swiftmodule"
        return [line for line in self.swift("-compile-module-from-interface", interface, *flags, "-o", output) if "error" in line]

    def source(self, path: pathlib.Path) -> pathlib.Path:
        """A copy of a Swift file that cannot use the modules which are here only for the copied ones. Lines keep their numbers."""
        text = without_macros(path.read_text())
        if self.system.library != "Glibc":
            text = re.sub(r"\bGlibc\b", "GlibcIsMissing", text)
        if self.system.library == "Darwin":
            text = re.sub(r"\bFoundationEssentials\b", "FoundationEssentialsIsMissing", text)
        return write(self.folder / "copy" / path.relative_to(ROOT), text)
