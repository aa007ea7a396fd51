#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include "CDLockChild.h"
#include "descriptors.h"
#include "guard.h"
#include "pipes.h"
#include "program.h"
#include "system.h"

/// Waits for the death of the parent, and becomes the program that gives the locks back.
///
/// Like the guard it leaves the session, and closes every socket: a server must not believe that the parent lives.
static _Noreturn void heir_main(struct pipe_ends lifeline, const char *const *arguments, const char *const *environment) {
    close(lifeline.writing);
    setsid();
    dlock_descriptors_close_streams();
    int kept[] = {lifeline.reading, dlock_program_descriptor()};
    dlock_descriptors_keep_locks(kept, sizeof kept / sizeof kept[0]);
    dlock_guard_take_name();
    char news;
    if (read_message(lifeline.reading, &news, sizeof news)) {
        _exit(0);
    }
    dlock_program_execute(arguments, environment);
    _exit(1);
}

int dlock_heir_start(const char *const *arguments, const char *const *environment, struct dlock_heir *heir) {
    if (!dlock_program_is_known()) {
        return ENOSYS;
    }
    struct pipe_ends lifeline;
    int error = open_pipe(&lifeline, false);
    if (error != 0) {
        return error;
    }
    // No handler of this program may run in the forked process.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    heir->pid = fork();
    if (heir->pid == 0) {
        heir_main(lifeline, arguments, environment);
    }
    error = heir->pid < 0 ? errno : 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    close(lifeline.reading);
    if (error != 0) {
        close(lifeline.writing);
        return error;
    }
    heir->lifeline = lifeline.writing;
    return 0;
}

void dlock_heir_dismiss(const struct dlock_heir *heir) {
    kill(heir->pid, SIGKILL);
    dlock_reap(heir->pid);
    close(heir->lifeline);
}
