# SPDX-License-Identifier: Apache-2.0
"""Draws which store to take: four questions, and five answers."""

from svg import WIDTH, Picture

QUESTION_WIDTH, ANSWER_LEFT, HEIGHT, STEP = 370, 470, 48, 68
MIDDLE = 20 + QUESTION_WIDTH / 2


def draw() -> Picture:
    picture = Picture("Which store to take: files on one machine, a server on several", 4 * STEP + HEIGHT + 40)
    top, second, third, fourth, bottom = (20 + row * STEP for row in range(5))
    question(picture, top, "Do all programs run on one machine?")
    question(picture, second, "Do the locks protect data in PostgreSQL?")
    question(picture, third, "Only a few leaders and jobs, on Kubernetes?")
    question(picture, fourth, "Must every lock survive the loss of a server?")
    answer(picture, top, "files", "file:///var/lock/app", "no server to run")
    answer(picture, second, "PostgreSQL", "postgres://app@db1:5432/shop", "a guard in your transaction")
    answer(picture, third, "Kubernetes", "kubernetes://shop", "no further server to run")
    answer(picture, fourth, "Redis or Valkey", "redis://db1", "the fastest server")
    answer(picture, bottom, "ZooKeeper", "zookeeper://zk1,zk2,zk3/locks", "three servers, of which one may fail")

    right, left = 20 + QUESTION_WIDTH, ANSWER_LEFT - 2
    for y in (top, second, third):
        way(picture, "yes", (right, y + HEIGHT / 2), (left, y + HEIGHT / 2))
        way(picture, "no", (MIDDLE, y + HEIGHT), (MIDDLE, y + STEP - 2))
    way(picture, "no", (right, fourth + HEIGHT / 2), (left, fourth + HEIGHT / 2))
    way(picture, "yes", (MIDDLE, fourth + HEIGHT), (MIDDLE, bottom + HEIGHT / 2), (left, bottom + HEIGHT / 2))
    return picture


def question(picture: Picture, y: float, words: str) -> None:
    picture.box(20, y, QUESTION_WIDTH, HEIGHT, "panel", edge="edge", radius=HEIGHT / 2)
    picture.text(MIDDLE, y + HEIGHT / 2 + 5, words, anchor="middle")


def answer(picture: Picture, y: float, store: str, url: str, why: str) -> None:
    picture.box(ANSWER_LEFT, y, WIDTH - 20 - ANSWER_LEFT, HEIGHT, "held", edge="held", tint=0.12)
    picture.text(ANSWER_LEFT + 12, y + 20, store, bold=True)
    picture.text(WIDTH - 32, y + 20, why, "soft", size=12, anchor="end")
    picture.text(ANSWER_LEFT + 12, y + 38, url, "soft", size=12, mono=True)


def way(picture: Picture, words: str, *points: tuple[float, float]) -> None:
    """An arrow, with the answer beside its beginning."""
    picture.line(*points, color="soft", arrow=True)
    (x, y), (nextx, _) = points[:2]
    is_down = x == nextx
    picture.text(x + 8, y + (15 if is_down else -6), words, "soft", size=12)
