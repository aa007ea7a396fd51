# SPDX-License-Identifier: Apache-2.0
"""A lock on Redis that queues with the clients of dlock: what redis-protocol.md says, as a program.

It takes locks exclusively, on one server, for one thread, and needs the package `redis`. The tests of dlock let it compete with
dlock's own clients. What a program for every day needs besides: several servers, reconnecting, renewing in time.
"""

import os
import re
import secrets
import socket
import time
from pathlib import Path

import redis

LUA = Path(__file__).resolve().parent.parent / "Sources/RedisLocks/Scripts/Lua"


def script_text(name):
    """A script with those that it includes."""
    text = (LUA / f"{name}.lua").read_text()
    return re.sub(r"^-- @include (\w+)\.lua\n", lambda match: script_text(match[1]), text, flags=re.M)


def keys_of(lock):
    """The four keys of a lock, all in its hash slot."""
    has_tag = re.match(rb"[^{]*\{[^}]+\}", lock)
    base = lock + b":dlock-tag:" if has_tag else b"{" + lock + b"}:dlock:"
    return [lock, base + b"fence", base + b"queue", base + b"clients"]


class Client:
    """One connection that asks, and one that listens."""

    def __init__(self, host, port, prefix=b""):
        self.prefix = prefix
        self.server = redis.Redis(host, port)
        self.scripts = {
            name: self.server.register_script(script_text(name))
            for name in ("acquire", "free", "heartbeat", "release", "renew")
        }
        identifier = secrets.token_hex(16)
        self.messages = self.server.pubsub()
        self.messages.subscribe(prefix + b"dlock:" + identifier.encode())
        self.messages.get_message(timeout=10)  # it listens now
        length = f"+{len(prefix)}" if prefix else ""
        host_name = socket.gethostname().replace(" ", "_")
        self.text = f"{identifier}{length} {os.getpid()} {host_name} -"

    def call(self, script, keys, arguments):
        answer = self.scripts[script](keys, arguments)
        if isinstance(answer, list) and answer[0] == b"more":
            # So many waiters had the lock coming, or had gone, that other calls have to go on: a release by no one.
            while isinstance(self.scripts["release"](keys, ["0" * 32]), list):
                pass
            return answer[1]
        return answer

    def message(self, seconds):
        """The words of the next message, or none."""
        message = self.messages.get_message(timeout=max(seconds, 0.001))
        return message["data"].decode().split() if message and message["type"] == "message" else []


class Lock:
    """One lock, to be held once at a time."""

    def __init__(self, client, name, lease=30.0):
        self.client = client
        self.keys = keys_of(client.prefix + name)
        self.lease, self.lease_ms = lease, int(lease * 1000)

    def acquire(self, seconds):
        """Waits for the lock. Returns its fencing token, or None if the time is up."""
        now, give_up = time.time_ns() // 1000, time.monotonic() + seconds
        self.owner, nonce = secrets.token_hex(16), secrets.token_hex(8)
        self.is_alone = False
        claim = [self.owner, "x", self.lease_ms, 0, nonce, f"{now} {self.client.text}"]
        sent = time.monotonic()
        answer = self.client.call("acquire", self.keys, [*claim, "1"])
        if not isinstance(answer, list):
            self.is_alone = isinstance(answer, int)
            return self.granted(answer, sent)
        _, place, claim[3], _, check, *_ = answer
        while True:
            pause = min(self.lease / 3, 5, give_up - time.monotonic())
            if place <= 1 and check >= 0:
                pause = min(pause, check / 1000)
            message = self.client.message(pause)
            if message[:2] == ["granted", self.owner] and message[3] == nonce:
                return self.granted(message[2], sent)
            if time.monotonic() >= give_up:
                self.release()
                return None
            sent = time.monotonic()
            _, check, place = self.client.call("heartbeat", self.keys, claim)
            if isinstance(place, bytes):
                return self.granted(place, sent)

    def granted(self, token, sent):
        self.rely_on_lease(sent)
        return int(token)

    def rely_on_lease(self, sent):
        """The lease counts from when the request was sent, and the clocks may differ a little."""
        self.deadline = sent + self.lease * 0.99 - 0.002

    def renew(self):
        """To be called every third of the lease. Returns whether the lock is still held."""
        sent = time.monotonic()
        [answer] = self.client.call("renew", self.keys, [self.owner, self.lease_ms])
        if answer:
            self.rely_on_lease(sent)
        return answer > 0

    def release(self):
        """Gives the lock back, or leaves the queue."""
        if self.is_alone and self.client.call("free", self.keys[:1], [f"{self.owner} dlock"]):
            return
        self.client.call("release", self.keys, [self.owner])
