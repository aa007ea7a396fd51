"""An extension of Griffe, which reads the Python client for its reference."""

from typing import Any

import griffe


class PrivateDefaults(griffe.Extension):
    """Shows a default with a private name, such as a sentinel, as `...`. A reader could neither look it up nor pass it."""

    def on_function_instance(self, *, func: griffe.Function, **kwargs: Any) -> None:
        for parameter in func.parameters:
            if str(parameter.default).startswith("_"):
                parameter.default = "..."
