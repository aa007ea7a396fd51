#ifndef DLOCK_PROGRAM_H
#define DLOCK_PROGRAM_H

#include <stdbool.h>

// The executable of this process. The guard and the heir run it again, to release the locks of a `dlock` that was killed.

/// Finds the executable. With /proc it is kept open, so it survives an upgrade or a removal; elsewhere (macOS, a chroot) its path is kept.
/// Call it once, before the working directory changes.
void dlock_program_remember(void);

/// Whether ``dlock_program_remember`` has found it.
bool dlock_program_is_known(void);

/// The descriptor that has to stay open for ``dlock_program_execute``; -1 if there is none.
int dlock_program_descriptor(void);

/// Executes it, with all signals ignored. Returns only if that fails. For a forked child without standard streams; async-signal-safe.
void dlock_program_execute(const char *const *arguments, const char *const *environment);

#endif
