// SPDX-License-Identifier: Apache-2.0
// Preloaded under callgrind: the monotonic clocks run as much slower as the program does. Otherwise most leases would live long
// enough to need timers and checks, which they do not at full speed.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdint.h>
#include <sys/timerfd.h>
#include <time.h>

enum { SLOWDOWN = 64, BILLION = 1000000000 };

static int64_t nanoseconds(struct timespec time) { return time.tv_sec * (int64_t)BILLION + time.tv_nsec; }

static struct timespec as_time(int64_t count) { return (struct timespec){count / BILLION, count % BILLION}; }

int clock_gettime(clockid_t clock, struct timespec *time) {
    static int (*real)(clockid_t, struct timespec *);
    if (real == NULL) real = dlsym(RTLD_NEXT, "clock_gettime");
    int result = real(clock, time);
    if (result == 0 && (clock == CLOCK_MONOTONIC || clock == CLOCK_BOOTTIME)) *time = as_time(nanoseconds(*time) / SLOWDOWN);
    return result;
}

int timerfd_settime(int timer, int flags, const struct itimerspec *time, struct itimerspec *former) {
    int (*real)(int, int, const struct itimerspec *, struct itimerspec *) = dlsym(RTLD_NEXT, "timerfd_settime");
    struct itimerspec slow = *time;
    // A longer time could overflow, and no measurement lasts that long.
    if (slow.it_value.tv_sec < 86400) slow.it_value = as_time(nanoseconds(slow.it_value) * SLOWDOWN);
    return real(timer, flags, &slow, former);
}
