"""Runs a function of work.py in green threads: green_threads.py LIBRARY MOMENT FUNCTION NAME COUNT"""

import importlib
import sys

library, moment, function, name, count = sys.argv[1:]

if moment == "after-import":
    importlib.import_module("work")
if moment == "after-lock":
    assert importlib.import_module("work").take_turn(f"{name}-first") == "alone"

if library == "gevent":
    importlib.import_module("gevent.monkey").patch_all()
    pool = importlib.import_module("gevent.pool").Pool()
else:
    eventlet = importlib.import_module("eventlet")
    eventlet.monkey_patch()
    pool = eventlet.GreenPool()

work = importlib.import_module("work")
for result in pool.imap(getattr(work, function), [name] * int(count)):
    print("result:", result)
