"""Type-checks the manual's examples: example_types.py MYPY DENO

Each block of Python or JavaScript becomes a file, whose name tells its page and line. A block need not be a whole
program: it can use `locks`, the client's names, and names that stand for the reader's own code.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
import textwrap
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"^( *)```(?P<language>python|js)\n(?P<code>.*?)^\1```$", re.MULTILINE | re.DOTALL)

PYTHON_PRELUDE = """# mypy: disable-error-code="name-defined"
from distributed_locks import *
locks = Locks()
"""
# Unlike mypy, Deno cannot allow all unknown names. Add here those that a new example leaves to the reader.
READERS_NAMES = """
    assert copy db deposit logger markPaid markShipped rows runScheduler sendInvoices sendReport signal sleep test writeRow zone
"""
JAVASCRIPT_GLOBALS = """
declare const Locks: typeof import("swift-distributed-locks").Locks;
declare const LockLostError: typeof import("swift-distributed-locks").LockLostError;
declare const LockTimeoutError: typeof import("swift-distributed-locks").LockTimeoutError;
declare const locks: import("swift-distributed-locks").Locks;
declare const store: import("swift-distributed-locks").SimulatedStore;
"""


def blocks(language: str) -> Iterator[tuple[str, str]]:
    """Yields the name and the code of each block."""
    pages = [ROOT / "README.md", *ROOT.glob("Clients/*/README.md"), *ROOT.glob("docs/**/*.md")]
    for page in sorted(pages):
        text = page.read_text()
        name = re.sub(r"\W", "_", str(page.relative_to(ROOT).with_suffix("")))
        for match in BLOCK.finditer(text):
            if match["language"] == language:
                line = text.count("\n", 0, match.start()) + 1
                yield f"{name}_line_{line}", textwrap.dedent(match["code"])


def check_python(mypy: str, folder: Path) -> bool:
    for name, code in blocks("python"):
        is_program = "from distributed_locks import" in code
        (folder / f"{name}.py").write_text(code if is_program else PYTHON_PRELUDE + code)
    # The frameworks in the examples are not installed beside mypy.
    options = ["--no-error-summary", "--check-untyped-defs", "--ignore-missing-imports"]
    environment = os.environ | {"MYPYPATH": str(ROOT / "Clients/Python")}
    return subprocess.run([mypy, *options, *folder.glob("*.py")], env=environment, check=False).returncode == 0


def check_javascript(deno: str, folder: Path) -> bool:
    for name, code in blocks("js"):
        (folder / f"{name}.mjs").write_text(code)
    stand_ins = [f"declare const {name}: any;\n" for name in READERS_NAMES.split()]
    (folder / "globals.d.ts").write_text(JAVASCRIPT_GLOBALS + "".join(stand_ins))
    (folder / "Clients").symlink_to(ROOT / "Clients")  # The README imports the client by its path.
    configuration = {
        "imports": {
            "swift-distributed-locks": "./Clients/JavaScript/mod.js",
            "prom-client": "./Clients/HostTests/stand-ins/prom-client.js",
            "@opentelemetry/api": "./Clients/HostTests/stand-ins/opentelemetry.js",
        },
        "compilerOptions": {
            "types": ["./globals.d.ts"],
            "checkJs": True,
            # The examples are plain JavaScript, which declares no types.
            "noImplicitAny": False,
            "useUnknownInCatchVariables": False,
        },
    }
    (folder / "deno.json").write_text(json.dumps(configuration))
    return subprocess.run([deno, "check", "--quiet", *folder.glob("*.mjs")], cwd=folder, check=False).returncode == 0


def main() -> None:
    mypy, deno = (os.path.abspath(path) for path in sys.argv[1:])
    with tempfile.TemporaryDirectory() as folder:
        results = [check_python(mypy, Path(folder)), check_javascript(deno, Path(folder))]
    sys.exit(0 if all(results) else 1)


main()
