"""Checks the options of a decorator, whose first request can come long after the start of the program.

dlock judges each request. These rules only anticipate it, so they must refuse nothing that it accepts.
"""

from __future__ import annotations

import os
import reprlib
from collections.abc import Mapping
from typing import Any, get_args

from ._errors import InvalidRequestError
from ._options import CalendarPeriod, Guarantee, Pick, zone_name

_WORDS = {"each": get_args(CalendarPeriod), "guarantee": get_args(Guarantee), "pick": get_args(Pick)}
_NEEDS = {"zone": "each", "start": "per", "count": "one_of", "pick": "one_of"}


def check_lock_options(options: Mapping[str, Any]) -> None:
    if sum(bool(options.get(option)) for option in ("shared", "permits", "one_of")) > 1:
        raise InvalidRequestError("shared, permits and one_of exclude each other.")
    _check_values(options)


def check_job_options(options: Mapping[str, Any]) -> None:
    if sum(options.get(option) is not None for option in ("each", "per", "slot")) != 1:
        raise InvalidRequestError("A job needs exactly one of each, per and slot.")
    _check_values(options)
    if options.get("slot") == "":
        raise InvalidRequestError("slot must not be empty.")
    if options.get("zone") is not None:
        _check_zone(zone_name("zone", options["zone"]))


def _check_values(options: Mapping[str, Any]) -> None:
    for option, value in options.items():
        if value is None:
            continue
        if option in _WORDS and value not in _WORDS[option]:
            raise InvalidRequestError(f"{option} must be one of {', '.join(_WORDS[option])}; not {reprlib.repr(value)}.")
        if option in _NEEDS and options.get(_NEEDS[option]) is None:
            raise InvalidRequestError(f"{option} needs the option {_NEEDS[option]}.")
        if option in ("ttl", "hold_at_most", "per") and value == 0:
            raise InvalidRequestError(f"{option} must be longer than 0.")


def _check_zone(zone: str) -> None:
    """Without a database, as where an image is built, only dlock can tell."""
    database = os.environ.get("TZDIR") or "/usr/share/zoneinfo"
    if zone != "Etc/UTC" and os.path.isfile(f"{database}/UTC") and not os.path.isfile(f"{database}/{zone}"):
        raise InvalidRequestError(
            f"The zone {reprlib.repr(zone)} is not in {database}. Name one of the IANA database, such as 'Europe/Berlin'. "
            "A former name may need the package tzdata-legacy."
        )
