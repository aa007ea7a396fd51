// The calls that Swift makes for a running command: wait, signal, set the deadlines, reap, and dismiss the guard.

#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "CDLockChild.h"
#include "group.h"
#include "guard.h"
#include "pipes.h"
#include "system.h"

enum { poll_milliseconds = 50 };

/// Whether waitid(2) has reported a change. `si_pid` does not tell: macOS can leave it 0 for a child that has continued.
static bool has_change(const siginfo_t *info) {
    return info->si_signo == SIGCHLD;
}

/// Waits for the next change and leaves an end unreaped; returns 0 or an `errno` value.
static int next_change(pid_t pid, bool polls, siginfo_t *info) {
    int options = WEXITED | WSTOPPED | WCONTINUED | WNOWAIT | (polls ? WNOHANG : 0);
    for (;;) {
        memset(info, 0, sizeof *info);
        if (waitid(P_PID, (id_t)pid, info, options) != 0) {
            if (errno == EINTR) {
                continue;
            }
            return errno;
        }
        if (!has_change(info)) {
            poll(NULL, 0, poll_milliseconds);
            continue;
        }
        if (info->si_code == CLD_EXITED || info->si_code == CLD_KILLED || info->si_code == CLD_DUMPED) {
            return 0;
        }
        // Consumes the change, or a newer one that has replaced it, but never the end.
        memset(info, 0, sizeof *info);
        if (waitid(P_PID, (id_t)pid, info, WSTOPPED | WCONTINUED | WNOHANG) == 0 && has_change(info)) {
            return 0;
        }
    }
}

/// The signal of the terminal that is behind a `SIGSTOP`; that signal itself if there is none.
///
/// runuser and su block the signals of the terminal, and stop themselves with `SIGSTOP` when one has stopped their child.
static int cause_of_stop(pid_t pid) {
    const int causes[] = {SIGTSTP, SIGTTIN, SIGTTOU};
    for (size_t i = 0; i < sizeof causes / sizeof causes[0]; i++) {
        if (dlock_process_has_pending(pid, causes[i])) {
            return causes[i];
        }
    }
    return SIGSTOP;
}

int dlock_child_wait(pid_t pid, bool polls, enum dlock_change *change, int *value) {
    siginfo_t info;
    int error = next_change(pid, polls, &info);
    if (error != 0) {
        return error;
    }
    *value = info.si_status;
    switch (info.si_code) {
    case CLD_EXITED:
        *change = dlock_change_exited;
        *value = info.si_status & 0xff;
        break;
    case CLD_STOPPED:
    case CLD_TRAPPED:
        *change = dlock_change_stopped;
        if (info.si_status == SIGSTOP) {
            *value = cause_of_stop(pid);
        }
        break;
    case CLD_CONTINUED:
        *change = dlock_change_continued;
        *value = 0;
        break;
    default:
        *change = dlock_change_signalled;
        break;
    }
    return 0;
}

static struct guard_terms *terms_of(const struct dlock_child *child) {
    return (struct guard_terms *)child->terms;
}

static struct work work_of(const struct dlock_child *child) {
    struct work work = {{child->pid, child->leader}, &terms_of(child)->record, NULL};
    return work;
}

static struct guard guard_of(const struct dlock_child *child) {
    struct guard guard = {child->guard, child->lifeline, {child->tether[0], child->tether[1]}, terms_of(child)};
    return guard;
}

/// Whether a command may end after this signal, though many have another use for it.
static bool may_end(int signal_number) {
    return signal_number == SIGINT || signal_number == SIGHUP || signal_number == SIGQUIT;
}

void dlock_child_signal(const struct dlock_child *child, bool is_reaped, int signal_number) {
    struct work work = work_of(child);
    if (signal_number == SIGKILL) {
        dlock_work_kill(work);
    } else if (is_reaped) {
        dlock_work_scan(work);
        dlock_work_signal_rest(work, signal_number);
    } else if (dlock_group_signal(work.group, 0) == ESRCH) {
        kill(child->pid, signal_number);
    } else if (signal_number == SIGTERM) {
        dlock_work_terminate(work, atomic_load(&terms_of(child)->kill_at));
        struct guard guard = guard_of(child);
        dlock_guard_wake(&guard);
    } else {
        if (may_end(signal_number)) {
            dlock_work_scan(work);
        }
        dlock_group_signal(work.group, signal_number);
    }
}

void dlock_child_expect_kill(const struct dlock_child *child) {
    atomic_store(&work_of(child).record->expects_kill, true);
}

void dlock_child_ask_group(const struct dlock_child *child) {
    struct process_group group = work_of(child).group;
    dlock_group_signal(group, SIGTERM);
    dlock_group_signal(group, SIGCONT);
}

void dlock_child_set_deadlines(const struct dlock_child *child, int64_t terminate_at, int64_t kill_at) {
    struct guard guard = guard_of(child);
    dlock_guard_set_deadlines(&guard, terminate_at, kill_at);
}

void dlock_child_reap(const struct dlock_child *child) {
    dlock_reap(child->pid);
}

void dlock_child_await_end(const struct dlock_child *child) {
    dlock_work_await_end(work_of(child));
}

void dlock_child_dismiss(struct dlock_child *child) {
    struct guard guard = guard_of(child);
    dlock_guard_dismiss(&guard);
    close_end(&child->leader);
}

void dlock_child_look(const struct dlock_child *child) {
    dlock_work_scan(work_of(child));
}

void dlock_child_look_for_orphans(const struct dlock_child *child, const char *mark) {
    dlock_work_scan_for_orphans(work_of(child), mark);
}

bool dlock_guard_has_got(const struct dlock_child *child, int signal_number) {
    // The guard blocks all signals: what it was sent stays pending.
    return dlock_process_has_pending(child->guard, signal_number);
}
