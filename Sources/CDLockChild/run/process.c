// Prepares the process at startup, and provides its environment and the terminal's size. After a fork it continues on
// a new thread, since Swift's locks would use the thread ID from before the fork.

#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "CDLockChild.h"
#include "descriptors.h"
#include "init.h"
#include "process.h"
#include "program.h"
#include "signals.h"

#ifdef __GLIBC__
#include <malloc.h>
#endif
#ifdef __APPLE__
#include <crt_externs.h>
#define environ (*_NSGetEnviron())
#endif

/// How many descriptors this process needs beside the ones that it was started with.
static const rlim_t needed_descriptors = 24;

static pid_t first_number;

/// Occupies closed standard streams with /dev/null, for reading only: who writes to a closed stream has to notice it.
static void occupy_standard_streams(void) {
    int descriptor;
    do {
        descriptor = open("/dev/null", O_RDONLY | O_CLOEXEC);
    } while (descriptor >= 0 && descriptor <= STDERR_FILENO);
    if (descriptor > STDERR_FILENO) {
        close(descriptor);
    }
}

/// Whether the limit of open files leaves this process enough of them; the libraries below us trap when there are none.
static bool has_enough_descriptors(void) {
    struct rlimit limit;
    rlim_t needed = (rlim_t)dlock_descriptors_inherited_count() + STDERR_FILENO + 1 + needed_descriptors;
    return getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= needed;
}

pid_t dlock_first_number(void) {
    return first_number != 0 ? first_number : getpid();
}

int dlock_process_prepare(void) {
    first_number = getpid();
    int error = dlock_descriptors_remember();
    if (error != 0) {
        return error;
    }
    if (!has_enough_descriptors()) {
        return EMFILE;
    }
    error = dlock_init_if_first();
    if (error != 0) {
        return error;
    }
    occupy_standard_streams();
    dlock_program_remember();
    return dlock_signals_prepare();
}

struct call {
    void (*function)(int);
    int argument;
};

static void *call_function(void *context) {
    const struct call *call = context;
    call->function(call->argument);
    return NULL;
}

void dlock_process_leave_forked_thread(int argument, void (*rest)(int argument)) {
    // The new thread may read this stack, since the function does not return once that thread exists.
    struct call call = {rest, argument};
    pthread_t thread;
    if (dlock_first_number() == getpid() || pthread_create(&thread, NULL, call_function, &call) != 0) {
        return;
    }
    // It stays, since /proc/self is of no use once the first thread has ended.
    for (;;) {
        pause();
    }
}

void dlock_process_share_heap(void) {
#ifdef __GLIBC__
    mallopt(M_ARENA_MAX, 1);
#endif
}

const char *const *dlock_environment(void) {
    return (const char *const *)environ;
}

bool dlock_terminal_size(int terminal, int *columns, int *rows) {
    struct winsize size;
    if (ioctl(terminal, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) {
        return false;
    }
    *columns = size.ws_col;
    // `stty cols 60` sets only the columns of a new terminal.
    *rows = size.ws_row == 0 ? 24 : size.ws_row;
    return true;
}
