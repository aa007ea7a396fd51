#ifndef DLOCK_HEIR_H
#define DLOCK_HEIR_H

#include "CDLockChild.h"

// An "heir" is a forked process that cleans up after `dlock` has died, even of KILL. The heir watches a pipe, the
// "lifeline", whose writing end its parent holds. CDLockChild.h declares `dlock_heir_start` and `dlock_heir_dismiss`.

/// Forks a process that can outlive the caller: it has a session of its own, and all signals blocked.
///
/// @param body what the process does before it exits; must be async-signal-safe. `lifeline` gives end of file once the
///     caller has died.
/// @return 0, or an `errno` value.
int dlock_heir_fork(void (*body)(int lifeline, const void *context), const void *context, struct dlock_heir *heir);

#endif
