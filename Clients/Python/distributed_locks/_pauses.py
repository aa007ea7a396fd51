"""The pauses between two terms of a candidate: values without I/O."""

from __future__ import annotations

SHORT_TERM_SECONDS = 0.25
# A leader may resign at once now and then, so the first short terms in a row cost nothing.
_FREE_SHORT_TERMS = 2
_FIRST_PAUSE_SECONDS = 1.0
_LONGEST_PAUSE_SECONDS = 60.0


class TermPauses:
    """While terms end at once, the pause doubles from a second to a minute, as that of Swift's `LeaderService` does."""

    def __init__(self) -> None:
        self._short_terms = 0
        self._pause = 0.0

    def after_term(self, seconds: float) -> float:
        """Returns the seconds to pause after a term of this length."""
        if seconds >= SHORT_TERM_SECONDS:
            self._short_terms = 0
            self._pause = 0.0
            return self._pause
        self._short_terms += 1
        if self._short_terms > _FREE_SHORT_TERMS:
            doubled = max(2 * self._pause, _FIRST_PAUSE_SECONDS)
            self._pause = min(doubled, _LONGEST_PAUSE_SECONDS)
        return self._pause


class RestartPauses:
    """The time from one campaign to the next while the leader fails. It doubles as that of `dlock lead` does."""

    def __init__(self) -> None:
        self._length = _FIRST_PAUSE_SECONDS

    def reset(self) -> None:
        self._length = _FIRST_PAUSE_SECONDS

    def after_failure(self, seconds: float) -> float:
        """Returns the seconds to pause after a failure, whose campaign began `seconds` ago."""
        if seconds >= _LONGEST_PAUSE_SECONDS:  # This is no series of failures.
            self.reset()
        length = self._length
        self._length = min(2 * length, _LONGEST_PAUSE_SECONDS)
        return max(length - seconds, 0.0)
