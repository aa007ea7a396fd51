#ifndef DLOCK_INIT_H
#define DLOCK_INIT_H

// Lets `dlock` be pid 1 of a container, where it has to reap orphans. A separate process does the reaping, so that it
// can never reap a child that the rest of `dlock` waits for.

/// Does nothing unless the caller is pid 1. Otherwise forks, and returns only in the child. The parent stays as `init`:
/// it reaps every process that it inherits, forwards signals to the child, and exits with the child's exit code, or 128
/// + its signal.
///
/// @return 0, or an `errno` value.
int dlock_init_if_first(void);

#endif
