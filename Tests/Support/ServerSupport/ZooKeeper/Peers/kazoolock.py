"""The lock of kazoo, in a contest for one path.

    kazoolock.py contend [OPTION…] HOSTS PATH SECONDS LOGFILE
    kazoolock.py hold [OPTION…] HOSTS PATH
    kazoolock.py wait [OPTION…] HOSTS PATH
    kazoolock.py probe [OPTION…] HOSTS PATH

contend  prints "ready", waits for a line, and then takes the lock and gives it back, again and again, for SECONDS,
         or until there is a file LOGFILE.ended.
hold     takes the lock (waiting up to 180 s), prints "held" with the token, waits for a line, gives the lock back, and prints
         "released" with the time.
wait     takes the lock (waiting up to 180 s), prints "acquired" with the time, and gives it back.
probe    prints "ready", and for each line "MODE PATH" that it reads the same line with "granted" or "refused": whether it has
         got that lock within 0.3 s. An empty line is the last one.

--broken          it only pretends to take the lock
--pattern TEXT    nodes with TEXT before their number count as well
--mode MODE       x (its Lock), s or w (its ReadLock or WriteLock), p2 (its Semaphore, with two permits, or as many as it says);
                  x if nothing else is said
--session SECONDS how long the session lives without the client; 10 if nothing else is said
--sasl USER:PASSWORD
                  it logs in with SASL DIGEST-MD5, and only that user may use its nodes

Times are nanoseconds of CLOCK_MONOTONIC, which all processes of a machine share. The token is the number of the change that
made the node of the lock.

Each hold is a line in LOGFILE: the time just after the lock was taken, the time just before it is given back, the name of
the client, the number of the process, the time when the lock was asked for, the token, and x, s or p2: whether it was held alone,
with other readers, or as one of two permits. While it is held alone there is a file LOGFILE.inside, which only one process can make; who finds it there
already writes a line "OVERLAP". What the library raises is a line "ERROR".
"""

import argparse
import os
import random
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import LockTimeout
from kazoo.security import make_acl

PATIENCE = 180


def now():
    return time.clock_gettime_ns(time.CLOCK_MONOTONIC)


class Log:
    def __init__(self, path):
        self.inside = path + ".inside"
        self.ended = path + ".ended"
        self.file = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)

    def line(self, *words):
        os.write(self.file, (" ".join(str(word) for word in words) + "\n").encode())

    def error(self, error):
        text = " ".join(f"{type(error).__name__}: {error}".split())
        self.line("ERROR", "kazoo", os.getpid(), text)

    def hold(self, invoked, token, mode):
        """To be called by who has the lock."""
        start = now()
        is_alone = mode == "x" and self.enter()
        number = token()
        # Permits are held for longer, so that they overlap.
        time.sleep(0.05 if mode[0] == "p" else 0.001)
        if is_alone:
            os.unlink(self.inside)
        self.line(start, now(), "kazoo", os.getpid(), invoked, number, mode)

    def enter(self):
        try:
            os.close(os.open(self.inside, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))
            return True
        except FileExistsError:
            self.line("OVERLAP", "kazoo", os.getpid())
            return False


def security(login):
    """The arguments of a client for the value of --sasl."""
    if not login:
        return {}
    user, _, password = login.partition(":")
    return {
        "sasl_options": {"mechanism": "DIGEST-MD5", "username": user, "password": password},
        "default_acl": [make_acl("sasl", user, all=True)],
    }


class Party:
    def __init__(self, options):
        self.client = KazooClient(options.hosts, timeout=options.session, **security(options.sasl))
        self.client.start(timeout=PATIENCE)
        self.patterns = (options.pattern,) if options.pattern else ()
        self.lock = self.make(options.mode, options.path)
        self.mode = "x" if options.mode == "w" else options.mode
        self.is_broken = options.broken

    def make(self, mode, path):
        if mode[0] == "p":
            return self.client.Semaphore(path, str(os.getpid()), max_leases=int(mode[1:]))
        kind = {"x": self.client.Lock, "s": self.client.ReadLock, "w": self.client.WriteLock}[mode]
        return kind(path, str(os.getpid()), extra_lock_patterns=self.patterns)

    def acquire(self):
        if not self.is_broken:
            self.lock.acquire(timeout=PATIENCE)

    def release(self):
        if not self.is_broken:
            self.lock.release()

    def token(self):
        if self.is_broken:
            return "-"
        is_permit = self.mode[0] == "p"
        stat = self.client.exists(self.lock.create_path if is_permit else self.lock.path + "/" + self.lock.node)
        return stat.czxid if stat else "-"

    def contend(self, seconds, path):
        log = Log(path)
        print("ready", flush=True)
        sys.stdin.readline()
        end = time.monotonic() + seconds
        while time.monotonic() < end and not os.path.exists(log.ended):
            invoked = now()
            try:
                self.acquire()
                try:
                    log.hold(invoked, self.token, self.mode)
                finally:
                    self.release()
            except Exception as error:
                log.error(error)
                time.sleep(0.05)
            time.sleep(random.uniform(0, 0.005))

    def hold(self):
        self.acquire()
        print("held", self.token(), flush=True)
        sys.stdin.readline()
        self.release()
        print("released", now(), flush=True)

    def probe(self):
        print("ready", flush=True)
        for line in iter(lambda: sys.stdin.readline().strip(), ""):
            lock = self.make(*line.split())
            try:
                lock.acquire(timeout=0.3)
                lock.release()
                print(line, "granted", flush=True)
            except LockTimeout:
                print(line, "refused", flush=True)

    def wait(self):
        self.acquire()
        print("acquired", now(), flush=True)
        self.release()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("task", choices=["contend", "hold", "probe", "wait"])
    parser.add_argument("--broken", action="store_true")
    parser.add_argument("--pattern")
    parser.add_argument("--mode", default="x")
    parser.add_argument("--session", type=float, default=10)
    parser.add_argument("--sasl")
    parser.add_argument("hosts")
    parser.add_argument("path")
    parser.add_argument("seconds", type=float, nargs="?")
    parser.add_argument("log", nargs="?")
    options = parser.parse_args()
    party = Party(options)
    if options.task == "contend":
        party.contend(options.seconds, options.log)
    elif options.task == "hold":
        party.hold()
    elif options.task == "probe":
        party.probe()
    else:
        party.wait()
    party.client.stop()


main()
