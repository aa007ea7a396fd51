// In LD_PRELOAD, takes pidfd_open(2) from a program, as Linux before 5.3 does.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <sys/syscall.h>

long syscall(long number, long a, long b, long c, long d, long e, long f) {
    if (number == SYS_pidfd_open) {
        errno = ENOSYS;
        return -1;
    }
    // Kept, since dlsym takes a lock, which is not safe after a fork.
    static long (*next)(long, ...);
    if (!next) next = dlsym(RTLD_NEXT, "syscall");
    return next(number, a, b, c, d, e, f);
}

__attribute__((constructor)) static void begin(void) {
    syscall(SYS_getpid, 0, 0, 0, 0, 0, 0);
}
