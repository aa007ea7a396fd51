#ifndef DLOCK_PROGRAM_H
#define DLOCK_PROGRAM_H

#include <stdbool.h>

// Runs the executable of `dlock` again. The guard and the heir, which clean up after a killed `dlock`, are forks that
// cannot run Swift code, so they execute `dlock` to release its locks. The executable has to be located at startup,
// since its path may be relative, or the file may be replaced later.

/// Finds the executable. With /proc it is kept open, so it survives an upgrade or a removal. Elsewhere (macOS, a
/// chroot) its path is kept. Call this once, before the working directory changes.
void dlock_program_remember(void);

/// Whether ``dlock_program_remember`` has found the executable.
bool dlock_program_is_known(void);

/// The descriptor that has to stay open for ``dlock_program_execute``; -1 if there is none.
int dlock_program_descriptor(void);

/// Executes `dlock` with all signals ignored, and with /dev/null as its standard streams. Returns only if that fails.
/// For a forked child that has closed its standard streams; async-signal-safe.
void dlock_program_execute(const char *const *arguments, const char *const *environment);

#endif
