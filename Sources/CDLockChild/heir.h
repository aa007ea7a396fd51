#ifndef DLOCK_HEIR_H
#define DLOCK_HEIR_H

#include "CDLockChild.h"

/// Forks a process that outlives this one, in a session of its own, with all signals blocked.
///
/// @param life what the process does before it exits; async-signal-safe. `lifeline` reaches its end when this process has died.
/// @return 0, or an `errno` value.
int dlock_heir_fork(void (*body)(int lifeline, const void *context), const void *context, struct dlock_heir *heir);

#endif
