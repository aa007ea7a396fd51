#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "system.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "CDLockChild.h"

// Thin wrappers of system calls: to reap a child, read the clock, and hand over the terminal. All processes of `dlock`
// use them, including the forked guard, so they must stay async-signal-safe and depend on no other C file.

void dlock_reap(pid_t pid) {
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
    }
}

int64_t dlock_clock(void) {
    struct timespec now;
#ifdef __linux__
    // Leases run out while the machine is suspended, so the clock has to count that time.
    clock_gettime(CLOCK_BOOTTIME, &now);
#else
    clock_gettime(CLOCK_MONOTONIC, &now);
#endif
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

int dlock_terminal_give(int terminal, pid_t group) {
    // A caller in the background would get SIGTTOU from tcsetpgrp(3), unless the signal is blocked.
    sigset_t background_write, before;
    sigemptyset(&background_write);
    sigaddset(&background_write, SIGTTOU);
    pthread_sigmask(SIG_BLOCK, &background_write, &before);
    int error = tcsetpgrp(terminal, group) == 0 ? 0 : errno;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return error;
}
