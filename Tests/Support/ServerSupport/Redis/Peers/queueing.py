"""The client that docs/internals/redis-protocol.md has as an example: it stands in the queue with ours."""

import sys
from pathlib import Path

import peer

sys.path.insert(0, str(Path(__file__).resolve().parents[5] / "docs"))
from redis_client import Client, Lock  # noqa: E402

peer.main("queueing", lambda host, port, key, lease: Lock(Client(host, port), key.encode(), lease))
