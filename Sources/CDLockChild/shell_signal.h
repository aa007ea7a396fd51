#ifndef DLOCK_SHELL_SIGNAL_H
#define DLOCK_SHELL_SIGNAL_H

#include "view.h"

// Chooses the signal that ends a shell when the lock of `dlock hold` is lost. TERM is not enough: a shell that
// disregards it would start its next step as soon as the current one has ended, and so work without the lock.

/// TERM, or HUP if the shell would disregard TERM, or KILL if it ignores HUP too. Async-signal-safe.
int dlock_shell_signal(const struct process_view *shell);

#endif
