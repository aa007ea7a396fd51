#ifndef DLOCK_SIGNAL_STATE_H
#define DLOCK_SIGNAL_STATE_H

#include <sys/types.h>

#include "CDLockChild.h"

// Reads from /proc how another process treats a signal. Without /proc the answer is "unknown", and never a guess.

/// The signal masks that the kernel keeps for a process.
enum signal_state {
    SIGNALS_BLOCKED,
    SIGNALS_CAUGHT,
    SIGNALS_IGNORED,
    /// Sent to the process, and not delivered yet.
    SIGNALS_PENDING,
};

/// Whether a signal of a process is in this state; unknown if /proc does not show it. Async-signal-safe.
enum dlock_answer dlock_signal_state_has(pid_t pid, enum signal_state state, int signal_number);

/// Whether a process ignores a signal; `false` if that is unknown. Async-signal-safe.
bool dlock_signal_state_ignores(pid_t pid, int signal_number);

/// Whether a process ignores, catches or blocks a signal; `false` if that is unknown. Async-signal-safe.
bool dlock_signal_state_survives(pid_t pid, int signal_number);

#endif
