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
#include "heir.h"
#include "pipes.h"
#include "program.h"
#include "system.h"

// An "heir" is a forked process that releases the locks of `dlock` if `dlock` dies. The heir covers the times without
// a guard: while `dlock` holds some locks and waits for others, and while it waits for the store after the work.
// owner.c forks the guard of `dlock serve` in the same way.
//
// The heir acts only at end of file on its "lifeline", a pipe whose writing end the parent holds. So a parent that
// dismisses its heir must kill it before closing that pipe.

/// How to run `dlock` again so that it releases the locks.
struct release_program {
    const char *const *arguments;
    const char *const *environment;
};

/// Runs in the heir: waits for the parent's death, and then executes `dlock` to release the locks.
///
/// Like the guard, the heir closes every socket, since an open connection would tell a server that the parent is alive.
static void release_locks_after_death(int lifeline, const void *context) {
    const struct release_program *program = context;
    dlock_descriptors_close_streams();
    int kept[] = {lifeline, dlock_program_descriptor()};
    dlock_descriptors_keep_locks(kept, sizeof kept / sizeof kept[0]);
    dlock_guard_take_name();
    char byte;
    if (read_message(lifeline, &byte, sizeof byte)) {
        return;
    }
    dlock_program_execute(program->arguments, program->environment);
    _exit(1);
}

int dlock_heir_start(const char *const *arguments, const char *const *environment, struct dlock_heir *heir) {
    if (!dlock_program_is_known()) {
        return ENOSYS;
    }
    struct release_program program = {arguments, environment};
    return dlock_heir_fork(release_locks_after_death, &program, heir);
}

int dlock_heir_fork(void (*body)(int lifeline, const void *context), const void *context, struct dlock_heir *heir) {
    struct pipe_ends lifeline;
    int error = open_pipe(&lifeline, false);
    if (error != 0) {
        return error;
    }
    // Block all signals across the fork, so that no handler of this program runs in the heir.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    heir->pid = fork();
    if (heir->pid == 0) {
        close(lifeline.writing);
        setsid();
        body(lifeline.reading, context);
        _exit(0);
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
