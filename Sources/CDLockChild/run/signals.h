#ifndef DLOCK_SIGNALS_H
#define DLOCK_SIGNALS_H

#include <stdbool.h>

/// Remembers which signals are ignored, sets those right that this process takes care of, and makes the pipe through which
/// signals are received.
///
/// @return 0, or an `errno` value.
int dlock_signals_prepare(void);

/// Gives all signals their default action, but those that this process was started with as ignored, and unblocks all of them.
/// For a forked child; async-signal-safe.
///
/// In a command substitution an interactive shell ignores the signals of job control. The child of a parent that has the
/// terminal must not: it asks for the terminal by being stopped, and would get an error instead.
///
/// @param asks_for_terminal whether `SIGTTIN` and `SIGTTOU` get their default action even so.
void dlock_signals_reset(bool asks_for_terminal);

/// Has ``dlock_signals_reset`` ignore all signals, also those that are pending: for a forked child that has to finish its work.
/// Async-signal-safe.
void dlock_signals_ignore_all(void);

#endif
