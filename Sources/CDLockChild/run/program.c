#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "program.h"

#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#if defined(__linux__)
#include <sys/auxv.h>
#include <sys/syscall.h>
#elif defined(__APPLE__)
#include <mach-o/dyld.h>
#endif

#include "signals.h"

// This file runs the executable of `dlock` again. The guard and the heir, which clean up after a killed `dlock`, are
// forks that cannot run Swift code, so they execute `dlock` to release its locks.
//
// That may happen long after the start, so `dlock` opens its executable at startup: the descriptor stays valid if the
// file is upgraded or removed. Without /proc, the absolute path is the fallback.

/// An `O_PATH` descriptor of the executable, or -1.
static int descriptor = -1;
/// The absolute path of the executable; set only if there is no descriptor.
static const char *path;

/// The absolute path of the executable, on the heap; NULL if it is not known.
static char *find_path(void) {
#if defined(__linux__)
    const char *given = (const char *)getauxval(AT_EXECFN);
    return given != NULL ? realpath(given, NULL) : NULL;
#elif defined(__APPLE__)
    char given[PATH_MAX];
    uint32_t size = sizeof given;
    return _NSGetExecutablePath(given, &size) == 0 ? realpath(given, NULL) : NULL;
#else
    return NULL;
#endif
}

void dlock_program_remember(void) {
#ifdef __linux__
    descriptor = open("/proc/self/exe", O_PATH | O_CLOEXEC);
#endif
    if (descriptor < 0) {
        path = find_path();
    }
}

bool dlock_program_is_known(void) {
    return descriptor >= 0 || path != NULL;
}

int dlock_program_descriptor(void) {
    return descriptor;
}

void dlock_program_execute(const char *const *arguments, const char *const *environment) {
    // The caller has closed the standard streams, so these opens fill descriptors 0 to 2.
    for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
        if (open("/dev/null", O_RDWR) < 0) {
            return;
        }
    }
    // A TERM to all processes, as from systemd, must not end the one that releases the locks. The first call only marks
    // all signals as ignored; the second applies that and unblocks them. `false` makes no exception for SIGTTIN and
    // SIGTTOU.
    dlock_signals_ignore_all();
    dlock_signals_reset(false);
    if (path != NULL) {
        execve(path, (char *const *)arguments, (char *const *)environment);
    }
#ifdef __linux__
    if (descriptor >= 0) {
        syscall(SYS_execveat, descriptor, "", arguments, environment, AT_EMPTY_PATH);
        // If an emulator runs the program (binfmt_misc), the kernel refuses a descriptor that closes on exec. Retry
        // without that flag.
        fcntl(descriptor, F_SETFD, 0);
        syscall(SYS_execveat, descriptor, "", arguments, environment, AT_EMPTY_PATH);
    }
#endif
}
