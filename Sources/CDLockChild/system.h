#ifndef DLOCK_SYSTEM_H
#define DLOCK_SYSTEM_H

#include <sys/types.h>

// Thin wrappers of system calls, which use no other file. CDLockChild.h declares `dlock_clock` and `dlock_terminal_give`.

/// Waits for the end of the child process `pid` and reaps it.
void dlock_reap(pid_t pid);

#endif
