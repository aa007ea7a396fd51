# SPDX-License-Identifier: Apache-2.0
"""A lock on Redis that queues with the clients of dlock: what redis-protocol.md says, as a program.

It takes locks exclusively, on one server, for one thread, and needs the package `redis`. The tests of dlock let it compete with
dlock's own clients. What a program for every day needs besides: several servers, reconnecting, renewing in time.

It ignores the restart grace (duties 8 and 9). So after a loss of data, it can hold a lock beside a former holder.
"""

import os
import re
import secrets
import socket
import time
from pathlib import Path

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

LUA = Path(__file__).resolve().parent.parent / "Sources/RedisLocks/Scripts/Lua"
NO_OWNER = "0" * 32


def now():
    """Seconds on a clock that runs while the machine is suspended. On Linux, time.monotonic() does not."""
    return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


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
        # No automatic retry: it uses a new connection, and the first copy of an `acquire` could arrive after the `release`.
        self.server = redis.Redis(host, port, retry=Retry(NoBackoff(), 0))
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
        """Runs a script, and finishes a hand-over that it has left incomplete."""
        answer = self.run(script, keys, arguments)
        if isinstance(answer, list) and answer[0] == b"more":
            while isinstance(self.run("release", keys, [NO_OWNER]), list):
                pass
            return answer[1]
        return answer

    def run(self, script, keys, arguments):
        """Runs a script, and publishes the messages that the server has not let it publish."""
        answer = self.scripts[script](keys, arguments)
        if isinstance(answer, list) and answer[0] == b"unsent":
            _, answer, unsent = answer
            for channel, text in zip(unsent[::2], unsent[1::2]):
                self.server.publish(channel, text)
        return answer

    def wait_for_message(self, seconds):
        """Ignores the text. On its own connection a message can be of any age, so even `granted` proves nothing."""
        self.messages.get_message(timeout=max(seconds, 0.001))


class Lock:
    """One lock, to be held once at a time. Work only while `is_held()`, and call `release()` also after a loss."""

    def __init__(self, client, name, lease=30.0):
        self.client = client
        self.keys = keys_of(client.prefix + name)
        self.lease, self.lease_ms = lease, int(lease * 1000)
        self.deadline = 0

    def acquire(self, seconds):
        """Waits for the lock. Returns its fencing token, or None if the time is up."""
        give_up = now() + seconds
        while True:
            try:
                token = self.claim(give_up)
            except BaseException:
                self.release()  # the server may have the claim
                raise
            if self.is_held():
                return token
            self.release()  # the time is up, or the grant has arrived after its deadline
            if now() >= give_up:
                return None

    def claim(self, give_up):
        """Queues a new claim. Returns the token of its grant, or None if the time is up."""
        self.owner, nonce = secrets.token_hex(16), secrets.token_hex(8)
        self.is_alone = False
        self.deadline = 0
        claim = [self.owner, "x", self.lease_ms, 0, nonce, f"{time.time_ns() // 1000} {self.client.text}"]
        sent = now()
        answer = self.client.call("acquire", self.keys, [*claim, "1"])
        if not isinstance(answer, list):
            self.is_alone = isinstance(answer, int)
            return self.granted(answer, sent)
        _, place, claim[3], hands, check, *_ = answer
        while True:
            pause = min(self.lease / 3, 1, give_up - now())
            if place <= 1 and check >= 0:
                pause = min(pause, check / 1000)
            if place == 0 and hands == 0:
                pause = min(pause, 0.1)  # no message will come
            self.client.wait_for_message(pause)
            if now() >= give_up:
                return None
            sent = now()
            hands, check, place = self.client.call("heartbeat", self.keys, claim)
            if isinstance(place, bytes):
                return self.granted(place, sent)

    def granted(self, token, sent):
        self.rely_on_lease(sent)
        return int(token)

    def rely_on_lease(self, sent):
        """The lease counts from when the request was sent, and the clocks may differ a little."""
        self.deadline = sent + self.lease * 0.99 - 0.002

    def is_held(self):
        return now() < self.deadline

    def renew(self):
        """To be called every third of the lease. Returns whether the lock is still held. A loss is final."""
        if not self.is_held():
            return False
        sent = now()
        [answer] = self.client.call("renew", self.keys, [self.owner, self.lease_ms])
        if answer and self.is_held():
            self.rely_on_lease(sent)
        else:
            self.deadline = 0
        return self.is_held()

    def release(self):
        """Gives the lock back, or leaves the queue."""
        self.deadline = 0
        if self.is_alone and self.client.call("free", self.keys[:1], [f"{self.owner} dlock"]):
            return
        self.client.call("release", self.keys, [self.owner])
