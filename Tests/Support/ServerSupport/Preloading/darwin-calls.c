// In LD_PRELOAD, makes two calls behave as they can on macOS. See DarwinCallsTests.swift.

#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// Whoever may create a file loses the race for it: the file then exists, but the caller gets ENOENT.
int openat(int folder, const char *name, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    int mode = flags & O_CREAT ? va_arg(rest, int) : 0;
    va_end(rest);
    if ((flags & (O_CREAT | O_EXCL)) == O_CREAT) {
        int winner = (int)syscall(SYS_openat, folder, name, flags | O_EXCL, mode);
        if (winner >= 0) {
            close(winner);
            dprintf(STDERR_FILENO, "lost the race for %s\n", name);
            errno = ENOENT;
            return -1;
        }
    }
    return (int)syscall(SYS_openat, folder, name, flags, mode);
}

// The signal takes effect only after the call has returned. The kernel's timer sends it, so load cannot delay it.
int raise(int signal_number) {
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = signal_number};
    struct itimerspec delay = {.it_value = {.tv_nsec = 200 * 1000 * 1000}};
    timer_t timer;
    if (timer_create(CLOCK_MONOTONIC, &event, &timer) != 0) return -1;
    return timer_settime(timer, 0, &delay, NULL);
}
