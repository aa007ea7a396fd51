# SPDX-License-Identifier: Apache-2.0
"""The safeguards, each with a switch that removes it. A search without one must find the violation that it prevents."""

from dataclasses import dataclass, field, replace

from .bounds import Bounds, bounds, loss_bounds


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
    """The switch of its model's client.pml that removes a duty of the client."""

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

RESTARTS = loss_bounds("x x", "RESTARTS", "FLUSHES", losses=2)
LONG_LEASE = loss_bounds("x x", "RESTARTS", losses=1, lease=3, graces=(2, 1))
SNAPSHOTS = loss_bounds("x s", "SNAPSHOTS", "STRANGER", losses=1)
EVICTIONS = loss_bounds("x s", "EVICTIONS", "STRANGER", losses=1)
REPLACEMENT = loss_bounds("x x", "REPLACEMENT", losses=0)
FAILOVER = loss_bounds("x s", "FAILOVER", losses=0)
SENTINEL = loss_bounds("x x", "SENTINEL", "POLL_AGE=1", losses=0, graces=(3, 3))
SENTINEL_RESTART = loss_bounds("x x", "SENTINEL", "RESTARTS", losses=1)

MARK_FLAWS = [
    Flaw("restart-is-ignored", "exclusion", SNAPSHOTS, "mark", {"    note_loss(start, 'restart')\n": ""}),
    Flaw("empty-server-grants-at-once", "exclusion", RESTARTS, "mark", {"note_loss(start, 'new')": "note_loss(0, 'new')"}),
    Flaw("uptime-is-taken-as-exact", "exclusion", RESTARTS, "mark", {"uptime + 1": "uptime"}),
    Flaw("flush-is-ignored", "exclusion", RESTARTS, "mark", {"note_loss(now, 'flush')": ""}),
    Flaw("eviction-is-ignored", "exclusion", EVICTIONS, "mark", {"note_loss(now, 'eviction')": ""}),
    Flaw("promotion-is-ignored", "exclusion", FAILOVER, "mark", {"if promotion ~= was_promotion and": "if false and"}),
    Flaw("epoch-is-ignored", "exclusion", SENTINEL_RESTART, "mark", {"if epoch ~= (was_epoch or '0') then": "if false then"}),
    Flaw("former-server-is-ignored", "exclusion", REPLACEMENT, "mark", {"if lost < now - tonumber(ARGV[4]) then": "if false then"}),
    Flaw("grant-ignores-evictions", "exclusion", EVICTIONS, "grace", {"~= checked then": "== nil then"}),
]

PAUSE_FLAWS = [
    Flaw("release-without-pause", "no_grant_in_pause", RESTARTS, switch="RELEASE_WITHOUT_PAUSE"),
    Flaw("release-hands-over-in-pause", "no_grant_in_pause", RESTARTS, "release", {" and not grace_left then": " then"}),
    Flaw("queue-grants-in-pause", "no_grant_in_pause", RESTARTS, "queue", {"(mode)\n    if grace_left": "(mode)\n    if false"}),
    Flaw("acquire-grants-in-pause", "no_grant_in_pause", RESTARTS, "acquire", {"not grace_left and take()": "take()"}),
    Flaw("free-grants-in-pause", "no_grant_in_pause", RESTARTS, "free", {" and not grace_left": ""}),
    Flaw("share-grants-in-pause", "no_grant_in_pause", SNAPSHOTS, "share", {"grace_left and 0 or ": ""}),
]

GRACE_FLAWS = [
    Flaw("long-lease-is-trusted", "exclusion", LONG_LEASE, switch="LEASE_IN_FULL"),
    Flaw("work-in-pause", "exclusion", SNAPSHOTS, switch="WORK_IN_PAUSE"),
    Flaw("flush-message-is-ignored", "exclusion", RESTARTS, switch="FLUSH_MESSAGE_IGNORED"),
    Flaw("refusal-is-ignored", "exclusion", EVICTIONS, switch="REFUSAL_IGNORED"),
    Flaw("message-hides-eviction", "exclusion", EVICTIONS, switch="MESSAGE_NEEDS_NO_CHECK"),
    Flaw("repeated-claim-hides-eviction", "exclusion", EVICTIONS, switch="REPEATED_CLAIM_NEEDS_NO_CHECK"),
    Flaw("no-majority-poll", "exclusion", SENTINEL, switch="NO_POLL_DEADLINE"),
    Flaw("poll-extends-lease", "exclusion", SENTINEL, switch="POLL_EXTENDS_LEASE"),
    Flaw("start-with-old-poll", "exclusion", SENTINEL, switch="START_WITH_OLD_POLL"),
    Flaw("move-with-short-lease", "exclusion", SENTINEL, switch="MOVE_WITH_SHORT_LEASE"),
]

QUEUE_FLAWS = CLIENT_FLAWS + EXCLUSION_FLAWS + TOKEN_FLAWS + LEAK_FLAWS + ORDER_FLAWS + HAND_OVER_FLAWS
LOSS_FLAWS = MARK_FLAWS + PAUSE_FLAWS + GRACE_FLAWS
FLAWS = QUEUE_FLAWS + LOSS_FLAWS
