"""Turns names and options into the fields of a request.

dlock judges the values. This only refuses what could make a line unreadable, since that error would come without an id.
"""

from __future__ import annotations

import json
import reprlib
from collections.abc import Callable, Mapping, Sequence
from datetime import date, datetime, timedelta, timezone, tzinfo
from typing import Any, Literal, TypedDict, Union

from ._errors import InvalidRequestError

Name = Union[str, bytes]
Names = Union[str, bytes, Sequence[Name]]
Duration = Union[float, timedelta]
Period = Union[date, datetime, str]
CalendarPeriod = Literal["hour", "day", "week", "month"]
Guarantee = Literal["at_most_once", "at_least_once"]
Pick = Literal["first", "random"]

_MAX_BYTES = 2**20 - 128  # The rest of the line is for `op`, `id` and `clock`.
_MAX_NUMBER = 2**53
_DURATIONS = ("timeout", "ttl", "hold_at_most", "per")
_ENCODER = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"))


class TryOptions(TypedDict, total=False):
    ttl: Duration | None
    hold_at_most: Duration | None
    shared: bool | None
    permits: int | None
    one_of: Sequence[str] | None
    count: int | None
    pick: Pick | None
    label: str | None


class Options(TryOptions, total=False):
    timeout: Duration | None


class LeadOptions(TypedDict, total=False):
    ttl: Duration | None
    label: str | None


class PeriodOptions(LeadOptions, total=False):
    each: CalendarPeriod | None
    zone: str | tzinfo | None
    per: Duration | None
    start: datetime | None
    guarantee: Guarantee | None
    timeout: Duration | None
    hold_at_most: Duration | None


class OnceOptions(PeriodOptions, total=False):
    slot: str | None


def in_seconds(value: object) -> object:
    return value.total_seconds() if isinstance(value, timedelta) else value


def with_seconds(options: Mapping[str, Any]) -> Mapping[str, Any]:
    """Replaces each `timedelta` by its seconds."""
    if not options:
        return options
    return {option: in_seconds(value) if option in _DURATIONS else value for option, value in options.items()}


def _shown(value: object) -> str:
    if isinstance(value, int) and abs(value) > _MAX_NUMBER:
        return "one of this size"
    return reprlib.repr(value)


def seconds(option: str, value: object) -> float:
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not 0 <= value <= _MAX_NUMBER:
        raise InvalidRequestError(f"{option} must be a finite number of seconds, and not negative; not {_shown(value)}.")
    return value


def _count(option: str, value: object) -> int:
    if isinstance(value, bool) or not isinstance(value, int) or not 0 < value <= _MAX_NUMBER:
        raise InvalidRequestError(f"{option} must be a positive integer, not {_shown(value)}.")
    return value


def _flag(option: str, value: object) -> bool:
    if not isinstance(value, bool):
        raise InvalidRequestError(f"{option} must be True or False, not {_shown(value)}.")
    return value


def _text(option: str, value: object) -> str:
    if not isinstance(value, str):
        raise InvalidRequestError(f"{option} must be a string, not {_shown(value)}.")
    return value


def _texts(option: str, value: object) -> list[str]:
    if isinstance(value, str) or not isinstance(value, Sequence):
        raise InvalidRequestError(f"{option} must be a list of strings, not {_shown(value)}.")
    return [_text(f"Each item of {option}", item) for item in value]


def _time(option: str, value: object) -> float:
    if not isinstance(value, datetime) or value.utcoffset() is None:
        raise InvalidRequestError(f"{option} must be a datetime with a time zone, not {_shown(value)}.")
    return value.timestamp()


def _period(option: str, value: object) -> str:
    if isinstance(value, date):
        return value.isoformat()
    if not isinstance(value, str):
        raise InvalidRequestError(f"{option} must be a date, a datetime, or text such as '2027-01-07'; not {_shown(value)}.")
    return value


def zone_name(option: str, value: object) -> str:
    if value is timezone.utc:
        return "UTC"
    name = getattr(value, "key", None) if isinstance(value, tzinfo) else value
    if not isinstance(name, str):
        raise InvalidRequestError(f"{option} must be a name such as 'Europe/Berlin', or its ZoneInfo; not {_shown(value)}.")
    return name


def _name(name: object) -> object:
    if isinstance(name, str):
        return name
    if isinstance(name, bytes):
        return {"hex": name.hex()}
    _refuse_function(name)
    raise InvalidRequestError(f"A name must be str or bytes, not {type(name).__name__}. Put several names in a list.")


_FIELDS: dict[str, tuple[str, Callable[[str, object], object]]] = {
    "timeout": ("timeout_seconds", seconds),
    "ttl": ("ttl_seconds", seconds),
    "hold_at_most": ("hold_at_most_seconds", seconds),
    "shared": ("shared", _flag),
    "permits": ("permits", _count),
    "one_of": ("one_of", _texts),
    "count": ("count", _count),
    "pick": ("pick", _text),
    "label": ("label", _text),
    "each": ("each", _text),
    "zone": ("zone", zone_name),
    "per": ("per_seconds", seconds),
    "start": ("from_seconds", _time),
    "slot": ("slot", _text),
    "guarantee": ("guarantee", _text),
    "period": ("period", _period),
    "now": ("time_seconds", _time),
    "advance": ("advance_seconds", seconds),
    "action": ("action", _text),
}


def encode_fields(names: Names, options: Mapping[str, object], option_names: Sequence[str]) -> bytes:
    """Returns the members of a JSON object, without its braces."""
    if isinstance(names, str) and not options:  # The encoder has a shortcut for a string.
        return _to_bytes(f'"names":[{_ENCODER.encode(names)}]')
    if isinstance(names, (str, bytes)) or not isinstance(names, Sequence):
        names = [names]
    return encode_options({"names": [_name(name) for name in names]}, options, option_names)


def encode_options(fields: dict[str, object], options: Mapping[str, object], option_names: Sequence[str]) -> bytes:
    """Adds the options to `fields`, and returns the members as `encode_fields` does."""
    for option, value in options.items():
        if option not in option_names:
            raise InvalidRequestError(f"There is no option {option!r}. The options are {', '.join(option_names)}.")
        if value is not None:
            field, convert = _FIELDS[option]
            fields[field] = convert(option, value)
    return _to_bytes(_ENCODER.encode(fields)[1:-1])


def one_name(name: object, function: str) -> Name:
    if not isinstance(name, (str, bytes)):
        _refuse_function(name)
        raise InvalidRequestError(f"{function}() takes one name, which is str or bytes, not {type(name).__name__}.")
    return name


def _refuse_function(name: object) -> None:
    if callable(name):
        raise InvalidRequestError("Only a decorator or a job can take its name from a function. Pass the name itself.")


def name_bytes(name: Name) -> bytes:
    return name.encode(errors="surrogatepass") if isinstance(name, str) else name


def name_tuple(names: Names) -> tuple[str | bytes, ...]:
    """Leaves out what is no name."""
    if isinstance(names, (str, bytes)):
        return (names,)
    if not isinstance(names, Sequence):
        return ()
    return tuple(name for name in names if isinstance(name, (str, bytes)))


def with_option_names(message: str) -> str:
    """Replaces the quoted fields in a message of dlock by the options that the caller wrote."""
    for option, (field, _) in _FIELDS.items():
        if field != option:
            message = message.replace(f'"{field}"', f'"{option}"')
    return message


def _to_bytes(members: str) -> bytes:
    try:
        encoded = members.encode()
    except UnicodeEncodeError:
        raise InvalidRequestError("A string has a lone surrogate. Pass such a name as bytes.") from None
    if len(encoded) > _MAX_BYTES:
        raise InvalidRequestError("The request is larger than 1 MiB. Use fewer or shorter names.")
    return encoded
