"""The name of a decorator's lock or job: a fixed one, or a function of the call's arguments."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from inspect import Parameter
from typing import Any, Union

from ._errors import InvalidRequestError
from ._options import Names, name_tuple
from ._order import decorator_position
from ._signatures import Function, signature_of, without

NameSource = Union[Names, Callable[..., Names]]
Namer = Callable[[tuple[object, ...], dict[str, object]], Any]

_BY_NAME = (Parameter.POSITIONAL_OR_KEYWORD, Parameter.KEYWORD_ONLY)


def refuse_bare_decorator(source: object, method: str) -> None:
    """A decorator without its parentheses gets the decorated function as its name."""
    if callable(source) and getattr(source, "__name__", "<lambda>") != "<lambda>" and decorator_position() == 1:
        raise InvalidRequestError(f'@locks.{method} needs a name. Write @locks.{method}("name", ...).')


def namer(source: NameSource, function: Function, *, hiding: str | None = None) -> Namer:
    """Returns a function that gives the name for the arguments of a call. Callers do not pass the parameter `hiding`."""
    shown = signature_of(function)
    signature = None if shown is None else without(hiding, shown)
    parameters: Mapping[str, Parameter] = {} if signature is None else signature.parameters
    if not callable(source):
        _refuse_template(source, parameters)
        return lambda arguments, options: source
    wanted = _wanted(source, parameters)

    def name_of(arguments: tuple[object, ...], options: dict[str, object]) -> Names:
        if signature is None or not wanted:
            return source()
        bound = signature.bind(*arguments, **options)
        bound.apply_defaults()
        return source(**{parameter: bound.arguments[parameter] for parameter in wanted})

    return name_of


def _refuse_template(names: Names, parameters: Mapping[str, Parameter]) -> None:
    for name in name_tuple(names):
        for field in re.findall(r"\{(\w+)[^{}]*\}", name) if isinstance(name, str) else ():
            if field in parameters:
                raise InvalidRequestError(
                    f"The name {name!r} would be the same for each {field}. Pass a function instead: lambda {field}: f{name!r}."
                )


def _wanted(source: Function, parameters: Mapping[str, Parameter]) -> list[str]:
    """The parameters of the decorated function that `source` takes."""
    signature = signature_of(source)
    if signature is None:
        raise InvalidRequestError("The function for the name does not tell its parameters. Pass a lambda.")
    for own in signature.parameters.values():
        if own.kind not in _BY_NAME or (own.name not in parameters and own.default is Parameter.empty):
            choices = ", ".join(parameters) or "none"
            raise InvalidRequestError(
                f"The function for the name cannot get {str(own)!r}. It takes, by their names, "
                f"those parameters of the call that it needs: {choices}."
            )
    return [name for name in signature.parameters if name in parameters]
