// In LD_PRELOAD, takes /proc/self/exe and the alarm that counts through a suspension from a program. Its time since boot is as many
// nanoseconds ahead as the file says that DLOCK_CLOCK names, in eight bytes. See NoLinuxExtras.swift.

#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static char clock_path[256];

// Copied, since the guard overwrites the end of its arguments, where the environment begins.
__attribute__((constructor)) static void begin(void) {
    const char *path = getenv("DLOCK_CLOCK");
    if (path) strncpy(clock_path, path, sizeof clock_path - 1);
}

int open(const char *path, int flags, ...) {
    if (strcmp(path, "/proc/self/exe") == 0) {
        errno = ENOENT;
        return -1;
    }
    va_list rest;
    va_start(rest, flags);
    int mode = flags & O_CREAT ? va_arg(rest, int) : 0;
    va_end(rest);
    return (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

// Only in the guard: on Linux, libdispatch cannot do without.
int timerfd_create(int clock, int flags) {
    if (strcmp(program_invocation_name, "lock-guard") == 0) {
        errno = ENOSYS;
        return -1;
    }
    return (int)syscall(SYS_timerfd_create, clock, flags);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = (int)syscall(SYS_clock_gettime, clock, time);
    int file = result == 0 && clock == CLOCK_BOOTTIME ? open(clock_path, O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0) return result;
    long long ahead = 0;
    if (read(file, &ahead, sizeof ahead) == sizeof ahead) time->tv_sec += ahead / 1000000000;
    close(file);
    return 0;
}
