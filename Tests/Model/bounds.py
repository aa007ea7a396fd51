# SPDX-License-Identifier: Apache-2.0
"""The bounds of a search. promela/main.pml explains them."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Bounds:
    modes: tuple[str, ...]
    """The MODE of each client's claim: `x`, `s`, or such as `p2`."""
    slow_clients: int
    """The first so many clients have a network that delays and breaks."""
    breaks: int
    grants: int
    switches: tuple[str, ...] = ()

    def definitions(self) -> list[str]:
        """For the preprocessor of Spin."""
        permits = next((int(mode[1:]) for mode in self.modes if mode.startswith("p")), 0)
        return [
            f"CLIENTS={len(self.modes)}",
            f"WRITERS={self.clients_with('x')}",
            f"READERS={self.clients_with('s')}",
            f"PERMITS={permits}",
            f"SLOW={(1 << self.slow_clients) - 1}",
            f"BREAKS={self.breaks}",
            f"GRANTS={self.grants}",
            *self.switches,
        ]

    def clients_with(self, mode: str) -> int:
        """A bit for each client whose claim has this mode."""
        return sum(1 << client for client, own in enumerate(self.modes) if own == mode)

    def __str__(self) -> str:
        limits = f"slow={self.slow_clients} breaks={self.breaks} grants={self.grants}"
        return " ".join([",".join(self.modes), limits, *self.switches])


def bounds(modes: str, *switches: str, slow: int, breaks: int, grants: int) -> Bounds:
    return Bounds(tuple(modes.split()), slow, breaks, grants, switches)
