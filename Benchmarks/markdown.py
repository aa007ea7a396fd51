# SPDX-License-Identifier: Apache-2.0
"""Prints tables as the documentation has them."""

from collections.abc import Iterable, Sequence


def print_row(cells: Iterable[object]) -> None:
    print(f"| {' | '.join(map(str, cells))} |", flush=True)


def print_header(title: str, labels: Sequence[str], figures: Sequence[str]) -> None:
    """The columns of `figures` are aligned to the right."""
    print(f"\n**{title}**\n")
    print_row([*labels, *figures])
    print("|---" * len(labels) + "|---:" * len(figures) + "|")
