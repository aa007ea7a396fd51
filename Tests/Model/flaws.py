# SPDX-License-Identifier: Apache-2.0
"""The safeguards, each with a switch that removes it. A search without one must find the violation that it prevents."""

from dataclasses import dataclass, field, replace

from .bounds import Bounds, bounds


@dataclass(frozen=True)
class Flaw:
    name: str
    violates: str
    bounds: Bounds
    """Those of a search that passes with the safeguard."""
    script: str = ""
    replacements: dict[str, str] = field(default_factory=dict)
    """Texts of that Lua file, and what replaces them."""
    switch: str = ""
    """The switch of promela/client.pml that removes a duty of the client."""

    def flawed_bounds(self) -> Bounds:
        if not self.switch:
            return self.bounds
        return replace(self.bounds, switches=(*self.bounds.switches, self.switch))

    def edit(self, script: str, text: str) -> str:
        if script != self.script:
            return text
        for old, new in self.replacements.items():
            if text.count(old) != 1:
                raise ValueError(f"the flaw {self.name} no longer fits {script}.lua, which must have this once: {old}")
            text = text.replace(old, new)
        return text


def two(modes: str, *switches: str) -> Bounds:
    return bounds(modes, *switches, slow=2, breaks=0, grants=3)


def three(modes: str, *switches: str) -> Bounds:
    return bounds(modes, *switches, slow=0, breaks=0, grants=3)


ONE_BREAK = bounds("x x", slow=1, breaks=1, grants=3)

CLIENT_FLAWS = [
    Flaw("lease-from-message", "exclusion", two("x x"), switch="LEASE_FROM_MESSAGE"),
    Flaw("lease-from-reply", "exclusion", two("x x"), switch="LEASE_FROM_REPLY"),
    Flaw("message-on-another-connection", "exclusion", two("x x"), switch="TWO_CONNECTIONS"),
    Flaw("no-withdrawal", "no_leak", ONE_BREAK, switch="NO_WITHDRAWAL"),
    Flaw("former-connection-stays", "no_leak", ONE_BREAK, switch="NO_CLIENT_KILL"),
]

EXCLUSION_FLAWS = [
    Flaw(
        "release-for-any-owner",
        "exclusion",
        two("x x"),
        "release",
        {"if kind == 'string' and string.sub(value, 1, 32) == owner then": "if kind == 'string' then"},
    ),
    Flaw(
        "hand-over-for-any-owner",
        "exclusion",
        two("x x"),
        "release",
        {"redis.call('GETRANGE', KEYS[1], '0', '31') == ARGV[1] and ": ""},
    ),
    Flaw(
        "free-for-any-owner",
        "exclusion",
        two("x x", "BATCHED"),
        "free",
        {"call('GETRANGE', KEYS[1], '0', '37') == ARGV[1]": "call('GETRANGE', KEYS[1], '32', '37') == ' dlock'"},
    ),
    Flaw(
        "batch-frees-for-any-owner",
        "exclusion",
        two("x x", "BATCHED"),
        "free",
        {"call('GETRANGE', KEYS[at], '0', '37') == ARGV[at]": "call('GETRANGE', KEYS[at], '32', '37') == ' dlock'"},
    ),
    Flaw("free-overwrites-holder", "exclusion", two("x x", "BATCHED"), "free", {"'NX', 'PX'": "'PX'"}),
    Flaw(
        "renewal-of-expired-reader",
        "increasing_tokens",
        two("s s"),
        "renew",
        {"tonumber(ending) < math.floor(now / 1000) or ": ""},
    ),
    Flaw("repeated-grant-keeps-old-lease", "exclusion", two("x x"), "queue", {"call('PEXPIRE', lock, ttl)": ""}),
    Flaw(
        "repeated-share-keeps-old-lease",
        "exclusion",
        two("x s"),
        "queue",
        {"call('ZADD', lock, digits(now_ms + ttl), owner)": ""},
    ),
    Flaw(
        "writer-fits-beside-readers",
        "exclusion",
        two("x s"),
        "queue",
        {"    elseif kind == 'none' then\n        return true": "    elseif kind ~= 'string' then\n        return true"},
    ),
    Flaw("queue-grants-extra-permit", "exclusion", three("p2 p2 p2"), "queue", {"< tonumber(string": "<= tonumber(string"}),
    Flaw("acquire-grants-extra-permit", "exclusion", three("p2 p2 p2"), "acquire", {"< tonumber(string": "<= tonumber(string"}),
    Flaw("queue-mixes-modes", "exclusion", three("x s p2"), "queue", {" or call('HGET', clients, 'mode') ~= mode then": " then"}),
    Flaw("acquire-mixes-modes", "exclusion", three("x s p2"), "acquire", {"present[1] == mode": "present[1]"}),
    Flaw("share-mixes-modes", "exclusion", three("x s p2", "BATCHED"), "share", {"present[1] ~= mode or ": ""}),
    Flaw("share-grants-extra-permit", "exclusion", three("p2 p2 p2", "BATCHED"), "share", {" - call('ZCARD', lock)": ""}),
]

TOKEN_FLAWS = [
    Flaw("token-from-clock-alone", "increasing_tokens", two("x x", "ONE_MICROSECOND"), "times", {"last >= now and": "false and"}),
    Flaw(
        "free-ignores-last-token",
        "increasing_tokens",
        two("x x", "BATCHED", "ONE_MICROSECOND"),
        "free",
        {"if last and not (#last == 16 and last < token) then": "if false then"},
    ),
]

LEAK_FLAWS = [
    Flaw("waiter-stays-queued", "no_leak", two("x x"), "release", {"    leave(owner)\n": ""}),
    Flaw("heartbeat-stays", "no_leak", two("x x"), "release", {", head, 'beat:' .. head)": ", head)"}),
]

ORDER_FLAWS = [
    Flaw("acquire-passes-queue", "order_of_waiters", three("x x x"), "acquire", {"'EXISTS', lock, KEYS[3])": "'EXISTS', lock)"}),
    Flaw(
        "reader-passes-queue",
        "order_of_waiters",
        three("x s s"),
        "acquire",
        {"redis.call('EXISTS', KEYS[3]) == 0 and ": ""},
    ),
    Flaw("claim-passes-queue", "order_of_waiters", three("x s s"), "queue", {" and call('EXISTS', queue) == 0": ""}),
    Flaw(
        "free-passes-queue",
        "order_of_waiters",
        three("x x x", "BATCHED"),
        "free",
        {" and not (last_waiter and next(last_waiter))": ""},
    ),
    Flaw("share-passes-queue", "order_of_waiters", three("x s s", "BATCHED"), "share", {"call('EXISTS', queue) == 0 and ": ""}),
    Flaw(
        "skipped-waiter-loses-place",
        "order_of_waiters",
        three("x x x"),
        "queue",
        {"if queued_at > 0 and queued_at < now then": "if false then"},
    ),
]

HAND_OVER_FLAWS = [
    Flaw("waiter-does-not-mark-lock", "hand_over", two("x x", "BATCHED"), "queue", {"call('SETRANGE', lock, '33', 'queue')": ""}),
    Flaw(
        "permit-is-not-handed-over",
        "hand_over",
        three("p2 p2 p2"),
        "release",
        {"    end\n    hand_over()\n": "        hand_over()\n    end\n"},
    ),
    Flaw("withdrawal-hands-nothing-over", "hand_over", three("x s s"), "release", {"    hand_over(was_first)\n": ""}),
]

FLAWS = CLIENT_FLAWS + EXCLUSION_FLAWS + TOKEN_FLAWS + LEAK_FLAWS + ORDER_FLAWS + HAND_OVER_FLAWS
