"""The page of the Python reference. It has a directive of mkdocstrings for each name that the package exports."""

import ast

FIRST = ["Locks", "Lease", "Run"]

# Programs construct only `Locks`. The other constructors take private types.
START = """\
# Python API

The public names of the package `distributed_locks`. [Locks in Python](../docs/start/python.md) shows how to use them.

::: distributed_locks.Locks
    options:
      merge_init_into_class: true
"""
END = """\
::: distributed_locks.testing
    options:
      show_root_full_path: true
"""


def exported_names(source: str) -> list[str]:
    for statement in ast.parse(source).body:
        if isinstance(statement, ast.Assign) and ast.unparse(statement.targets[0]) == "__all__":
            return list(ast.literal_eval(statement.value))
    raise ValueError("the package has no __all__")


def python_reference(source: str) -> str:
    """Returns the page for the source of `__init__.py`: the main classes, the other ones, and then the errors."""
    names = [name for name in exported_names(source) if name not in FIRST]
    errors = [name for name in names if name.endswith("Error")]
    others = [name for name in names if name not in errors]
    directives = [f"::: distributed_locks.{name}\n" for name in FIRST[1:] + others + errors]
    return "\n".join([START, *directives, END])
