"""An application's module with locks. The environment says whether it takes one while it is imported."""

import os
import subprocess
import time

from distributed_locks import LockLostError, Locks

# Longer than any wait of a test, so that an expiry cannot pass for a release.
TTL = 900

locks = Locks()


def take_turn(name):
    with locks.lock(name, ttl=TTL) as lease:
        referee = subprocess.run(["flock", "-n", name, "sleep", "0.05"], check=False)
        lease.check()
    return "alone" if referee.returncode == 0 else "overlap"


def hold_until_lost(name):
    try:
        with locks.lock(name, ttl=TTL) as lease:
            announce_hold(name)
            deadline = time.monotonic() + TTL
            while time.monotonic() < deadline:
                lease.check()
                time.sleep(0.01)
    except LockLostError:
        return "lost"
    return "kept"


def announce_hold(name):
    """Writes to the descriptor, since hosts replace sys.stdout."""
    os.write(1, f"\nholding {name} in {os.getpid()}\n".encode())


if "LOCK_AT_IMPORT" in os.environ and take_turn(os.environ["LOCK_AT_IMPORT"]) != "alone":
    raise RuntimeError("Two processes held the lock at import.")
