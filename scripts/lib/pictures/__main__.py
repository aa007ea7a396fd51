# SPDX-License-Identifier: Apache-2.0
"""Writes the pictures of the documentation; with `--check` it only says which are not up to date, and exits with 1."""

import pathlib
import sys

import charts
import failures
import lease
import modules
import stores
import terminals

DOCS = pathlib.Path("docs/pictures")


def main() -> int:
    pictures = {
        "two-terminals.svg": terminals.draw(),
        "lease.svg": lease.draw(),
        "paused-holder.svg": failures.draw_paused_holder(),
        "failover.svg": failures.draw_failover(),
        "modules.svg": modules.draw(),
        "stores.svg": stores.draw(),
        "redis-benchmarks.svg": charts.draw(charts.REDIS),
        "zookeeper-benchmarks.svg": charts.draw(charts.ZOOKEEPER),
    }
    made = {DOCS / name: str(picture) for name, picture in pictures.items()}
    old = [path for path, text in made.items() if not path.exists() or path.read_text(encoding="utf-8") != text]
    if "--check" in sys.argv:
        for path in old:
            print(f"{path} is not up to date; run scripts/pictures")
        return 1 if old else 0
    for path in old:
        path.write_text(made[path], encoding="utf-8")
    return 0


sys.exit(main())
