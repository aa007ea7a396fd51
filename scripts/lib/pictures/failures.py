# SPDX-License-Identifier: Apache-2.0
"""Draws two ways in which two clients come to work under one lock. Times are in percent of the timeline, not to scale."""

from svg import WIDTH, Picture

LEFT, TOP, ROW_DISTANCE, BAR = 96, 52, 74, 26


class Timeline:
    """A row for each party. Bars show their states, and arrows their messages."""

    def __init__(self, title: str, *rows: str) -> None:
        self.tops = {name: TOP + index * ROW_DISTANCE for index, name in enumerate(rows)}
        axis = self.tops[rows[-1]] + BAR + 18
        self.picture = Picture(title, axis + 30)
        self.picture.text(20, 30, title, bold=True)
        for name, top in self.tops.items():
            self.picture.text(20, top + 17, name)
        self.picture.line((at(0), axis), (at(100), axis), arrow=True)
        self.picture.text(at(100), axis + 18, "time", "soft", size=12, anchor="end")

    def bar(self, row: str, start: float, end: float, color: str, words: str) -> None:
        top = self.tops[row]
        self.picture.box(at(start), top, at(end) - at(start) - 1, BAR, color, edge=color, radius=3, tint=0.18)
        self.picture.text(at((start + end) / 2), top + 17, words, size=12, anchor="middle")

    def message(self, time: float, sender: str, receiver: str, color: str, words: str, *, left: bool = False) -> None:
        """An arrow between neighbouring rows. Its words stand to the right of it, or to the `left`."""
        upper, lower = sorted((self.tops[sender], self.tops[receiver]))
        ends = [(at(time), upper + BAR + 3), (at(time), lower - 3)]
        if self.tops[sender] == lower:
            ends.reverse()
        self.picture.line(*ends, color=color, arrow=True)
        self.note(time, upper, color, words, left=left)

    def lost_message(self, time: float, sender: str, words: str) -> None:
        """A line towards the next row, which ends in a cross."""
        top = self.tops[sender]
        x, y = at(time), top + BAR + 24
        self.picture.line((x, top + BAR + 3), (x, y), color="lost")
        self.picture.line((x - 5, y - 5), (x + 5, y + 5), color="lost")
        self.picture.line((x - 5, y + 5), (x + 5, y - 5), color="lost")
        self.note(time, top, "lost", words)

    def note(self, time: float, top: float, color: str, words: str, *, left: bool = False) -> None:
        x, anchor = (at(time) - 10, "end") if left else (at(time) + 10, "start")
        self.picture.text(x, top + BAR + 28, words, color, size=12, anchor=anchor)


def at(time: float) -> float:
    return LEFT + time / 100 * (WIDTH - 20 - LEFT)


def draw_paused_holder() -> Picture:
    timeline = Timeline("A paused holder writes too late, and its token is rejected", "client A", "database", "client B")
    timeline.bar("client A", 0, 22, "held", "holds, with token 33")
    timeline.bar("client A", 22, 42, "others", "is paused")
    timeline.bar("client A", 42, 76, "others", "is still paused; its lease has expired")
    timeline.bar("client A", 76, 100, "lost", "resumes its work")
    timeline.bar("database", 4, 52, "others", "highest token: 33")
    timeline.bar("database", 52, 100, "others", "highest token: 34")
    timeline.bar("client B", 10, 42, "waits", "waits in the queue")
    timeline.bar("client B", 42, 100, "held", "holds, with token 34")
    timeline.message(4.2, "client A", "database", "held", "write with 33: accepted")
    timeline.message(52.2, "client B", "database", "held", "write with 34: accepted")
    timeline.message(80, "client A", "database", "lost", "write with 33: rejected", left=True)
    return timeline.picture


def draw_failover() -> Picture:
    timeline = Timeline("A failover loses a lock that the replica never received", "client A", "primary", "replica", "client B")
    timeline.bar("client A", 4, 54, "held", "holds")
    timeline.bar("client A", 54, 80, "lost", "still works: two holders")
    timeline.bar("client A", 80, 100, "others", "notices, and stops")
    timeline.bar("primary", 4, 26, "others", "has the lock for A")
    timeline.bar("primary", 26, 100, "lost", "has crashed")
    timeline.bar("replica", 0, 40, "others", "knows nothing of A's lock")
    timeline.bar("replica", 40, 54, "waits", "is promoted")
    timeline.bar("replica", 54, 100, "others", "has the lock for B")
    timeline.bar("client B", 54, 100, "held", "holds")
    timeline.message(4.2, "primary", "client A", "held", "grant")
    timeline.lost_message(23, "primary", "the copy of the lock never arrives")
    timeline.message(54.2, "replica", "client B", "held", "grant: the lock looks free", left=True)
    return timeline.picture
