# SPDX-License-Identifier: Apache-2.0
"""Draws the figures that matter most, from the tables of docs/internals/benchmarks.md."""

import dataclasses
import pathlib
import re

from svg import WIDTH, Picture

PAGE = pathlib.Path("docs/internals/benchmarks.md")
LABEL, BAR, ROW = 190, 520, 24
# Figures of single requests are limits and no locks, and the second form of `dlock` is for stores of one's own.
REDIS_LOCKS = ("python-redis-lock", "redis-py, threads", "Deno script")
LOCKS = ("**dlock**", *REDIS_LOCKS, "Curator", "kazoo")
NAMES = {"**dlock**": "dlock", "Deno script": "SET NX script, Deno"}


@dataclasses.dataclass
class Panel:
    title: str
    table: str
    """How the title of the table begins. The first such table of the section is drawn."""
    column: str


@dataclasses.dataclass
class Chart:
    section: str
    version: str
    """Where the section says which version of the server was measured, as a pattern."""


PANELS = (
    Panel("Ten clients want one lock: hand-overs per second", "Contended", "10 clients"),
    Panel("One client takes 64 different locks at a time: locks per second", "Uncontended", "64 names at a time, per second"),
)
REDIS = Chart("Redis", r"`redis-server` \(([\d.]+)")
ZOOKEEPER = Chart("ZooKeeper", r"ZooKeeper ([\d.]+)")


def figures(section: str, panel: Panel) -> dict[str, float]:
    """One column of a table: the figure of each lock, the best first."""
    found = re.search(rf"^\*\*{panel.table}.*\n\n((?:\|.*\n)+)", section, re.MULTILINE)
    if not found:
        raise SystemExit(f"{PAGE}: no table {panel.table}")
    rows = [[cell.strip() for cell in row.strip("|").split(" | ")] for row in found.group(1).splitlines()]
    column = rows[0].index(panel.column)
    rates = [(row[0], float(row[column].replace(",", ""))) for row in rows[2:] if row[0] in LOCKS]
    return dict(sorted(rates, key=lambda entry: -entry[1]))


def draw(chart: Chart) -> Picture:
    page = PAGE.read_text(encoding="utf-8")
    section = page.partition(f"\n## {chart.section}\n")[2].partition("\n## ")[0]
    version = re.search(chart.version, section)
    if not version:
        raise SystemExit(f"{PAGE}: {chart.section} has no version")
    panels = [(panel.title, figures(section, panel)) for panel in PANELS]
    picture = Picture(
        f"Locks on {chart.section} compared: more is better",
        56 + sum(34 + len(rates) * ROW for _, rates in panels),
    )
    top = 14.0
    for title, rates in panels:
        picture.text(20, top + 16, title, bold=True)
        picture.text(WIDTH - 20, top + 16, "longer is better →", "soft", size=12, anchor="end")
        draw_bars(picture, rates, top + 28)
        top += 34 + len(rates) * ROW
    machine = "one server that does not wait for the disk, on two cores shared with the clients; default client settings"
    picture.text(20, top + 22, f"{chart.section} {version.group(1)}, {machine}", "soft", size=12)
    return picture


def draw_bars(picture: Picture, rates: dict[str, float], top: float) -> None:
    longest = max(rates.values())
    for index, (lock, rate) in enumerate(rates.items()):
        y = top + index * ROW
        length = max(2, round(rate / longest * BAR))
        is_ours = lock == "**dlock**"
        picture.text(LABEL - 10, y + 13, NAMES.get(lock, lock), anchor="end", bold=is_ours)
        picture.box(LABEL, y, length, ROW - 7, "ours" if is_ours else "others", radius=2)
        picture.text(LABEL + length + 8, y + 13, f"{rate:,.0f}", bold=is_ours)
