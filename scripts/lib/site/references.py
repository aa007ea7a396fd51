"""The references that are generated as pages. In the repository, a link to one leads to its source."""

from collections.abc import Callable
from typing import NamedTuple

from command_reference import command_reference
from javascript_reference import javascript_reference
from python_reference import python_reference


class Reference(NamedTuple):
    page: str
    generate: Callable[[str], str]


REFERENCES = {
    "docs/man/dlock.1": Reference("api/dlock.md", command_reference),
    "Clients/JavaScript/mod.d.ts": Reference("api/javascript.md", javascript_reference),
    "Clients/Python/distributed_locks/__init__.py": Reference("api/python.md", python_reference),
}
"""By the path of the source."""
