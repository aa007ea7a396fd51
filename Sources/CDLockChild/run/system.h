#ifndef DLOCK_SYSTEM_H
#define DLOCK_SYSTEM_H

#include <sys/types.h>

// Thin wrappers of system calls for all processes of `dlock`. The wrappers depend on no other C file, so that any file
// can use them. CDLockChild.h declares the other two, `dlock_clock` and `dlock_terminal_give`.

/// Waits for the end of the child process `pid` and reaps it.
void dlock_reap(pid_t pid);

#endif
