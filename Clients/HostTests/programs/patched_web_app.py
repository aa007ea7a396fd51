"""The same application, patched first, as gevent advises for gunicorn's --preload."""

import importlib

from gevent import monkey

monkey.patch_all()
application = importlib.import_module("web_app").application
