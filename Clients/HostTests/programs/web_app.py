"""A WSGI application. The path is /ACTION/NAME, and the reply is the action's result."""

import os

import work
from distributed_locks import LockLostError

if "KEEP_FROM_IMPORT" in os.environ:
    kept_lease = work.locks.acquire(os.environ["KEEP_FROM_IMPORT"], ttl=work.TTL)


def check_inherited(_name):
    try:
        kept_lease.check()
    except LockLostError as error:
        return error.reason
    return "held"


ACTIONS = {
    "take_turn": work.take_turn,
    "hold_until_lost": work.hold_until_lost,
    "check_inherited": check_inherited,
    "pid": lambda _name: str(os.getpid()),
}


def application(environ, start_response):
    _, action, name = environ["PATH_INFO"].split("/")
    reply = ACTIONS[action](name).encode()
    start_response("200 OK", [("Content-Length", str(len(reply)))])
    return [reply]
