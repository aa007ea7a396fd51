// The guard: the process that ends the work if `dlock`, or the keeper of `dlock hold`, dies or is stopped.

#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "guard.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#ifdef __linux__
#include <sys/prctl.h>
#include <sys/timerfd.h>
#endif

#include "CDLockChild.h"
#include "descriptors.h"
#include "error_stream.h"
#include "pipes.h"
#include "program.h"
#include "system.h"
#include "title.h"
#include "view.h"

/// How long after `terminate_at` the guard asks the group to end. A parent that is not stopped has done so before.
static const int64_t terminate_delay = 250 * 1000 * 1000;

/// How often the guard checks the processes of a command that has been asked to end.
static const int64_t follow_up_interval = 50 * 1000 * 1000;

// MARK: The guard's own process

/// Makes a descriptor that becomes readable at the times that ``set_alarm`` sets, also when the machine was suspended then;
/// -1 where the system has none.
static int open_alarm(void) {
#ifdef __linux__
    return timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
#else
    return -1;
#endif
}

static void set_alarm(int alarm, int64_t when) {
#ifdef __linux__
    struct itimerspec time = {{0, 0}, {0, 0}};
    if (when != INT64_MAX) {
        time.it_value.tv_sec = when / 1000000000;
        time.it_value.tv_nsec = when % 1000000000;
    }
    timerfd_settime(alarm, TFD_TIMER_ABSTIME, &time, NULL);
#else
    (void)alarm;
    (void)when;
#endif
}

/// The timeout of poll(2) where there is no alarm: milliseconds until `when`, rounded up; -1 for ever. At most a second, since that
/// timeout does not count the time for which the machine is suspended.
static int poll_timeout(int64_t when) {
    if (when == INT64_MAX) {
        return -1;
    }
    int64_t left = (when - dlock_clock() + 999999) / 1000000;
    return left < 0 ? 0 : left > 1000 ? 1000 : (int)left;
}

/// What the guard has still to do.
struct watch {
    struct work work;
    struct guard_terms *terms;
    bool has_terminated;
    bool has_killed;
};

/// Follows up on TERM, and returns when to check again.
static int64_t follow_up(struct work work) {
    if (!atomic_load(&work.record->is_ending)) {
        return INT64_MAX;
    }
    bool may_stop_again = dlock_work_continue_paused(work);
    // Otherwise orphans are asked when the command has ended: it may be asking them itself.
    bool expects_kill = atomic_load(&work.record->expects_kill);
    bool may_be_orphaned = expects_kill && dlock_work_ask_orphans(work);
    return may_stop_again || may_be_orphaned ? dlock_clock() + follow_up_interval : INT64_MAX;
}

/// Reports the loss of a hold in place of its keeper. Nothing else would say why the script ends.
static void report_loss(struct work work) {
    if (work.sharers == NULL || atomic_load(&work.record->is_lost)) {
        return;
    }
    if (dlock_handle_is_locked(work.sharers->handle, BYTE_WANTED)) {
        dlock_error_stream_write("dlock: the lock of 'dlock hold' is lost: its keeper was killed or stopped\n");
    }
}

/// Does what is due, and returns when the next thing is.
static int64_t enforce(struct watch *watch) {
    int64_t now = dlock_clock();
    int64_t kill_at = atomic_load(&watch->terms->kill_at);
    int64_t terminate_at = atomic_load(&watch->terms->terminate_at);
    if (terminate_at != INT64_MAX) {
        terminate_at += terminate_delay;
    }
    if (!watch->has_killed && kill_at <= now) {
        watch->has_killed = true;
        report_loss(watch->work);
        dlock_work_kill(watch->work);
    }
    if (!watch->has_killed && !watch->has_terminated && terminate_at <= now) {
        watch->has_terminated = true;
        atomic_store(&watch->work.record->expects_kill, true);
        report_loss(watch->work);
        dlock_work_terminate(watch->work, kill_at);
    }
    if (watch->has_killed) {
        return INT64_MAX;
    }
    int64_t next = watch->has_terminated || kill_at < terminate_at ? kill_at : terminate_at;
    int64_t next_look = follow_up(watch->work);
    return next_look < next ? next_look : next;
}

/// Keeps the terms until the parent has died.
static void guard_until_death(struct watch watch, int lifeline) {
    int alarm = open_alarm();
    for (;;) {
        if (atomic_load(&watch.terms->has_script_exited)) {
            dlock_error_stream_drop();
        }
        int64_t next = enforce(&watch);
        if (alarm >= 0) {
            set_alarm(alarm, next);
        }
        struct pollfd polled[2] = {{lifeline, POLLIN, 0}, {alarm, POLLIN, 0}};
        if (poll(polled, 2, alarm >= 0 ? -1 : poll_timeout(next)) < 0 && errno != EINTR) {
            return;
        }
        char news[64];
        if (polled[0].revents != 0 && read(lifeline, news, sizeof news) == 0) {
            break;
        }
    }
    if (alarm >= 0) {
        close(alarm);
    }
}

void dlock_guard_take_name(void) {
#ifdef __linux__
    prctl(PR_SET_NAME, GUARD_NAME);
#endif
    dlock_title_set(GUARD_NAME);
}

/// The whole life of the guard.
///
/// The guard keeps the files of its parent open. That is deliberate: a kernel lock that the parent holds through a descriptor is
/// not released before the guard has ended the command. Everything else it closes: a socket that lived on in the guard would let
/// a server believe that the parent does. The guard leaves the session, so that neither the terminal nor signals to the
/// parent's process group reach it.
static _Noreturn void guard_main(
    const struct guard_plan *plan, struct guard_terms *terms, struct pipe_ends lifeline, struct pipe_ends tether) {
    close(lifeline.writing);
    for (size_t i = 0; i < sizeof plan->foreign / sizeof plan->foreign[0]; i++) {
        if (plan->foreign[i] >= 0) {
            close(plan->foreign[i]);
        }
    }
    setsid();
    dlock_descriptors_close_streams();
    int kept[] = {
        lifeline.reading,
        tether.reading,
        tether.writing,
        plan->group.leader,
        dlock_program_descriptor(),
        dlock_error_stream_descriptor(),
    };
    dlock_descriptors_keep_locks(kept, sizeof kept / sizeof kept[0]);
    dlock_guard_take_name();
    struct work work = {plan->group, &terms->record, plan->sharers};
    struct watch watch = {work, terms, false, false};
    guard_until_death(watch, lifeline.reading);
    // The files of the parent are closed before its children lose it. When they do, the kernel continues stopped ones (SIGHUP and
    // SIGCONT): they would run on between the look and the end.
    while (getppid() == plan->parent) {
        poll(NULL, 0, 1);
    }
    report_loss(work);
    dlock_work_kill(work);
    dlock_work_await_end(work);
    if (plan->return_arguments != NULL) {
        dlock_program_execute(plan->return_arguments, plan->return_environment);
    }
    _exit(0);
}

// MARK: The parent

/// Makes the kernel kill the process group of the command once this process and the guard have both ended.
///
/// Both have both ends of the pipe. When the last of them dies the kernel closes one end before the other, whose owner it sends a
/// signal then. The command is not bound to the death of this process alone (PR_SET_PDEATHSIG): the guard has to find it alive,
/// with everything that descends from it.
static void tie(struct pipe_ends tether, pid_t group) {
#ifdef __linux__
    int ends[] = {tether.reading, tether.writing};
    for (int i = 0; i < 2; i++) {
        fcntl(ends[i], F_SETSIG, SIGKILL);
        fcntl(ends[i], F_SETOWN, -group);
        fcntl(ends[i], F_SETFL, O_ASYNC);
    }
#else
    (void)tether;
    (void)group;
#endif
}

/// Undoes ``tie``, for all who have the pipe.
static void untie(struct pipe_ends tether) {
    fcntl(tether.reading, F_SETFL, 0);
    fcntl(tether.writing, F_SETFL, 0);
    close_pipe(&tether);
}

/// Forks the guard; returns its number, or -1 with `errno` set.
static pid_t fork_guard(
    const struct guard_plan *plan, struct guard_terms *terms, struct pipe_ends lifeline, struct pipe_ends tether) {
    pid_t pid = fork();
    if (pid == 0) {
        guard_main(plan, terms, lifeline, tether);
    }
    return pid;
}

int dlock_guard_start(const struct guard_plan *plan, struct guard *guard) {
    struct guard_terms *terms =
        mmap(NULL, sizeof *terms, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (terms == MAP_FAILED) {
        return errno;
    }
    atomic_init(&terms->terminate_at, plan->terminate_at);
    atomic_init(&terms->kill_at, plan->kill_at);
    struct pipe_ends lifeline = {-1, -1};
    struct pipe_ends tether = {-1, -1};
    int error = open_pipe(&lifeline, true);
    if (error == 0) {
        error = open_pipe(&tether, false);
    }
    if (error == 0) {
        guard->pid = fork_guard(plan, terms, lifeline, tether);
        error = guard->pid < 0 ? errno : 0;
    }
    close_end(&lifeline.reading);
    if (error != 0) {
        close_pipe(&lifeline);
        close_pipe(&tether);
        munmap(terms, sizeof *terms);
        return error;
    }
    if (plan->sharers == NULL) {
        tie(tether, plan->group.number);
    }
    guard->lifeline = lifeline.writing;
    guard->tether = tether;
    guard->terms = terms;
    return 0;
}

void dlock_guard_wake(const struct guard *guard) {
    // If the pipe is full, more than one of these is on the way.
    write_message(guard->lifeline, "", 1);
}

void dlock_guard_set_deadlines(const struct guard *guard, int64_t terminate_at, int64_t kill_at) {
    struct guard_terms *terms = guard->terms;
    bool is_sooner = terminate_at < atomic_load(&terms->terminate_at) || kill_at < atomic_load(&terms->kill_at);
    atomic_store(&terms->terminate_at, terminate_at);
    atomic_store(&terms->kill_at, kill_at);
    if (is_sooner) {
        dlock_guard_wake(guard);
    }
}

void dlock_guard_dismiss(const struct guard *guard) {
    // What the command has left behind may go on.
    untie(guard->tether);
    kill(guard->pid, SIGKILL);
    dlock_reap(guard->pid);
    close(guard->lifeline);
    munmap(guard->terms, sizeof *guard->terms);
}
