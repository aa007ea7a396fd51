# SPDX-License-Identifier: Apache-2.0
"""The bounds of a search. The main.pml of each model explains them."""

from dataclasses import dataclass
from typing import ClassVar


def mode_definitions(modes: tuple[str, ...]) -> list[str]:
    def clients_with(mode: str) -> int:
        """A bit for each client whose claim has this mode."""
        return sum(1 << client for client, own in enumerate(modes) if own == mode)

    permits = next((int(mode[1:]) for mode in modes if mode.startswith("p")), 0)
    return [f"CLIENTS={len(modes)}", f"WRITERS={clients_with('x')}", f"READERS={clients_with('s')}", f"PERMITS={permits}"]


@dataclass(frozen=True)
class QueueBounds:
    model: ClassVar[str] = "queue"

    modes: tuple[str, ...]
    """The MODE of each client's claim: `x`, `s`, or such as `p2`."""
    slow_clients: int
    """The first so many clients have a network that delays and breaks."""
    breaks: int
    grants: int
    switches: tuple[str, ...] = ()

    def definitions(self) -> list[str]:
        """For the preprocessor of Spin."""
        return [
            *mode_definitions(self.modes),
            f"SLOW={(1 << self.slow_clients) - 1}",
            f"BREAKS={self.breaks}",
            f"GRANTS={self.grants}",
            *self.switches,
        ]

    def constants(self) -> dict[str, int | bool]:
        """For the Lua files of server/."""
        return {
            "LEASE_TICKS": 2,
            "LONGEST_GRACE": 0,
            "TRACKS_ORDER": True,
            "CAN_EVICT": False,
            "IS_ONE_MICROSECOND": "ONE_MICROSECOND" in self.switches,
        }

    def __str__(self) -> str:
        limits = f"slow={self.slow_clients} breaks={self.breaks} grants={self.grants}"
        return " ".join([",".join(self.modes), limits, *self.switches])


@dataclass(frozen=True)
class LossBounds:
    model: ClassVar[str] = "losses"

    modes: tuple[str, ...]
    graces: tuple[int, int]
    """The restart grace of each client, in ticks."""
    lease: int
    losses: int
    switches: tuple[str, ...]

    def definitions(self) -> list[str]:
        """For the preprocessor of Spin."""
        return [
            *mode_definitions(self.modes),
            f"GRACE_0={self.graces[0]}",
            f"GRACE_1={self.graces[1]}",
            f"LONGEST_GRACE={max(self.graces)}",
            f"LEASE={self.lease}",
            f"LOSSES={self.losses}",
            *self.switches,
        ]

    def constants(self) -> dict[str, int | bool]:
        """For the Lua files of server/."""
        return {
            "LEASE_TICKS": self.lease,
            "LONGEST_GRACE": max(self.graces),
            "TRACKS_ORDER": False,
            "CAN_EVICT": "EVICTIONS" in self.switches,
            "IS_ONE_MICROSECOND": False,
        }

    def __str__(self) -> str:
        limits = f"graces={','.join(map(str, self.graces))} lease={self.lease} losses={self.losses}"
        return " ".join([",".join(self.modes), limits, *self.switches])


Bounds = QueueBounds | LossBounds


def bounds(modes: str, *switches: str, slow: int, breaks: int, grants: int) -> QueueBounds:
    return QueueBounds(tuple(modes.split()), slow, breaks, grants, switches)


def loss_bounds(modes: str, *switches: str, losses: int, lease: int = 2, graces: tuple[int, int] = (2, 2)) -> LossBounds:
    return LossBounds(tuple(modes.split()), graces, lease, losses, switches)
