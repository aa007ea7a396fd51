// Sets the wall clock of a program that is started with this library in LD_PRELOAD: it is as many nanoseconds ahead as the file
// says that DLOCK_CLOCK names, in eight bytes. The monotonic clock goes on. See FakeClock.swift.

#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile long long *ahead;

__attribute__((constructor)) static void begin(void) {
    const char *path = getenv("DLOCK_CLOCK");
    int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0) return;
    void *bytes = mmap(NULL, sizeof *ahead, PROT_READ, MAP_SHARED, file, 0);
    if (bytes != MAP_FAILED) ahead = bytes;
    close(file);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    // Not the function that this one hides: allocators call it before it can be looked up.
    int result = (int)syscall(SYS_clock_gettime, clock, time);
    if (result != 0 || !ahead || (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE)) return result;
    long long sum = time->tv_sec * 1000000000LL + time->tv_nsec + *ahead;
    time->tv_sec = sum / 1000000000;
    time->tv_nsec = sum % 1000000000;
    return 0;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
    (void)zone;
    struct timespec now;
    if (clock_gettime(CLOCK_REALTIME, &now) != 0) return -1;
    time->tv_sec = now.tv_sec;
    time->tv_usec = now.tv_nsec / 1000;
    return 0;
}

time_t time(time_t *seconds) {
    struct timespec now;
    if (clock_gettime(CLOCK_REALTIME, &now) != 0) return -1;
    if (seconds) *seconds = now.tv_sec;
    return now.tv_sec;
}
