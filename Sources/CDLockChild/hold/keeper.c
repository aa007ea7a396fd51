// The system calls of the keeper, the process that holds the lock of `dlock hold` for a script. CDLockHold.h gives their order.
//
// The keeper and the script talk through locks on single bytes of the script's file (handle.h). The script's descriptor carries
// BYTE_WANTED, which the kernel unlocks when the last copy of that descriptor is closed. The keeper opens the file again and waits for
// that byte. So once the hold has begun, neither the keeper nor its guard may have a copy of the script's descriptor.

#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "CDLockChild.h"
#include "../run/descriptors.h"
#include "../run/error_stream.h"
#include "../run/guard.h"
#include "../run/sharers.h"
#include "../run/shell.h"
#include "../run/title.h"

/// How often the keeper checks whether its script has exited, where the system has no pidfd. In milliseconds.
enum { script_interval = 200 };

/// All state of a keeper.
struct keeper_state {
    /// The script, its descriptor and the keeper's own descriptor of the file. Constant after ``dlock_keeper_prepare``.
    struct sharers sharers;
    /// Valid from ``dlock_keeper_begin`` until ``dlock_keeper_dismiss_guard``.
    struct guard guard;
};

static struct sharers *sharers_of(struct dlock_keeper keeper) {
    return &((struct keeper_state *)keeper.state)->sharers;
}

static struct guard *guard_of(struct dlock_keeper keeper) {
    return &((struct keeper_state *)keeper.state)->guard;
}

static struct work work_of(struct dlock_keeper keeper) {
    return (struct work){no_group, &guard_of(keeper)->terms->record, sharers_of(keeper)};
}

/// The bytes of the hold, to be locked through the script's descriptor instead of the keeper's own.
static struct handle handle_of_script(const struct sharers *sharers) {
    return (struct handle){sharers->descriptor, sharers->handle.base};
}

// MARK: Phase 1: the wait for the lock

/// Whether the script's descriptor has a hold whose keeper still runs. Clears the bytes that lost holds have left on it.
static bool is_in_use(int descriptor) {
    struct handle earlier = {descriptor, 0};
    while ((earlier.base = dlock_handle_find(descriptor)) != 0) {
        if (dlock_handle_is_locked(earlier, BYTE_KEPT) || dlock_handle_unlock(earlier, BYTE_WANTED) != 0) {
            return true;
        }
    }
    return false;
}

/// Finds the script among the ancestors of the front. ``BYTE_PROBE`` must be locked: /proc shows it for each copy of the descriptor.
static enum dlock_hold_obstacle find_script(int proc, struct sharers *sharers) {
    if (!dlock_descriptor_has_lock(getpid(), sharers->descriptor, sharers->handle.base + BYTE_PROBE)) {
        return dlock_hold_obstacle_system;
    }
    if (dlock_view_pid(proc, getppid(), &sharers->front) != LIVES || !dlock_sharers_find_script(proc, sharers)) {
        return dlock_hold_obstacle_script;
    }
    return dlock_hold_obstacle_none;
}

static enum dlock_hold_obstacle examine(int proc, struct sharers *sharers, int *error) {
    // The /proc of another namespace has other pids, so signals would hit unrelated processes.
    struct process_view self;
    if (dlock_view(proc, "self", &self) != LIVES || self.pid != getpid()) {
        return dlock_hold_obstacle_system;
    }
    if (is_in_use(sharers->descriptor)) {
        return dlock_hold_obstacle_in_use;
    }
    sharers->handle.descriptor = dlock_descriptor_reopen(sharers->descriptor, O_WRONLY | O_APPEND);
    *error = sharers->handle.descriptor < 0 ? errno : dlock_handle_lock(sharers->handle, BYTE_KEPT);
    if (*error == 0) {
        *error = dlock_handle_lock(handle_of_script(sharers), BYTE_PROBE);
    }
    if (*error != 0) {
        return dlock_hold_obstacle_file;
    }
    enum dlock_hold_obstacle obstacle = find_script(proc, sharers);
    dlock_handle_unlock(handle_of_script(sharers), BYTE_PROBE);
    return obstacle;
}

static bool seems_at_prompt(const struct sharers *sharers) {
    for (int i = 0; i < sharers->caller_count; i++) {
        if (dlock_shell_seems_prompt(&sharers->callers[i])) {
            return true;
        }
    }
    return false;
}

enum dlock_hold_obstacle dlock_keeper_prepare(int descriptor, uint64_t random, struct dlock_keeper *keeper, int *error) {
    struct keeper_state *state = calloc(1, sizeof *state);
    if (state == NULL) {
        return dlock_hold_obstacle_memory;
    }
    struct sharers *sharers = &state->sharers;
    sharers->descriptor = descriptor;
    sharers->handle.base = dlock_handle_base(random);
    int proc = dlock_proc_open();
    enum dlock_hold_obstacle obstacle = examine(proc, sharers, error);
    close_end(&proc);
    if (obstacle != dlock_hold_obstacle_none) {
        free(state);
        return obstacle;
    }
    keeper->script = sharers->script.pid;
    keeper->has_caller = sharers->caller_count > 0;
    keeper->seems_at_prompt = seems_at_prompt(sharers);
    keeper->offset = (uint64_t)sharers->handle.base + BYTE_WANTED;
    keeper->state = (uintptr_t)state;
    return dlock_hold_obstacle_none;
}

void dlock_keeper_script_name(struct dlock_keeper keeper, char *name, size_t size) {
    dlock_shell_script_name(keeper.script, name, size);
}

void dlock_keeper_hide_arguments(void) {
    dlock_title_set(WAITING_HOLD_TITLE);
}

bool dlock_keeper_sees_release(struct dlock_keeper keeper) {
    return dlock_handle_has_release(sharers_of(keeper)->handle.descriptor);
}

// MARK: Phase 2: the script works under the lock

/// Detaches the keeper, so that signals meant for the script do not end it while the script's work still runs.
static void leave_script(void) {
    const int ignored[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGUSR1, SIGUSR2, SIGALRM};
    for (size_t i = 0; i < sizeof ignored / sizeof ignored[0]; i++) {
        signal(ignored[i], SIG_IGN);
    }
    setsid();
    // prctl(2) would only name the calling thread.
    int name = open("/proc/self/comm", O_WRONLY | O_CLOEXEC);
    write_message(name, KEEPER_NAME, sizeof KEEPER_NAME - 1);
    close_end(&name);
    dlock_title_set(KEEPER_NAME);
}

/// Binds the hold to the script's descriptor. Returns 0 or an `errno` value.
static int bind_descriptor(const struct sharers *sharers) {
    dlock_handle_begin_binding(sharers->handle.descriptor);
    // Another hold may have taken the descriptor during the wait.
    int error = is_in_use(sharers->descriptor) ? EBUSY : dlock_handle_lock(handle_of_script(sharers), BYTE_WANTED);
    dlock_handle_end_binding(sharers->handle.descriptor);
    if (error == 0) {
        dlock_handle_lock(sharers->handle, BYTE_GRANTED);
    }
    return error;
}

/// Closes the standard streams, since their readers would wait for the keeper. Returns 0 or an `errno` value.
static int close_streams(pid_t script) {
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null < 0) {
        return errno;
    }
    dup2(null, STDIN_FILENO);
    dup2(null, STDOUT_FILENO);
    dlock_error_stream_park(script, null);
    close(null);
    return 0;
}

static int start_guard(const struct guard_plan *plan, struct guard *guard) {
    // No signal handler of this program may run in the forked process.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = dlock_guard_start(plan, guard);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return error;
}

int dlock_keeper_begin(struct dlock_keeper keeper, const char *const *return_arguments, const char *const *return_environment) {
    const struct sharers *sharers = sharers_of(keeper);
    struct guard_plan plan = {
        .parent = getpid(),
        .group = no_group,
        .sharers = sharers,
        .terminate_at = INT64_MAX,
        .kill_at = INT64_MAX,
        .foreign = {-1, -1, -1, -1},
        .return_arguments = return_arguments,
        .return_environment = return_environment,
    };
    leave_script();
    int error = bind_descriptor(sharers);
    if (error != 0) {
        return error;
    }
    error = close_streams(keeper.script);
    if (error != 0) {
        dlock_handle_unlock(handle_of_script(sharers), BYTE_WANTED);
        return error;
    }
    // The guard must not inherit the script's descriptor: until it had closed that, the hold would outlast its block.
    dlock_descriptors_close_inherited();
    return start_guard(&plan, guard_of(keeper));
}

void dlock_keeper_set_deadlines(struct dlock_keeper keeper, int64_t terminate_at, int64_t kill_at) {
    dlock_guard_set_deadlines(guard_of(keeper), terminate_at, kill_at);
}

void dlock_keeper_await_close(struct dlock_keeper keeper) {
    dlock_handle_await(sharers_of(keeper)->handle, BYTE_WANTED);
}

/// Whether the script still runs. Its start time tells it from a later process with the same pid.
static bool script_lives(int proc, const struct process_view *script) {
    struct process_view view;
    return dlock_view_pid(proc, script->pid, &view) == LIVES && view.start == script->start;
}

void dlock_keeper_await_script(struct dlock_keeper keeper) {
    int proc = dlock_proc_open();
    struct pollfd script = {dlock_process_open(keeper.script), POLLIN, 0};
    while (script.revents == 0 && script_lives(proc, &sharers_of(keeper)->script)) {
        poll(&script, 1, script.fd >= 0 ? -1 : script_interval);
    }
    close_end(&script.fd);
    close_end(&proc);
}

void dlock_keeper_report_script_exit(struct dlock_keeper keeper) {
    struct guard *guard = guard_of(keeper);
    atomic_store(&guard->terms->has_script_exited, true);
    dlock_guard_wake(guard);
}

void dlock_keeper_terminate_work(struct dlock_keeper keeper) {
    int64_t kill_at = atomic_load(&guard_of(keeper)->terms->kill_at);
    dlock_work_terminate(work_of(keeper), kill_at);
}

void dlock_keeper_kill_work(struct dlock_keeper keeper) {
    dlock_work_kill(work_of(keeper));
}

void dlock_keeper_await_work(struct dlock_keeper keeper) {
    dlock_work_await_end(work_of(keeper));
}

// MARK: Phase 3: the release

void dlock_keeper_dismiss_guard(struct dlock_keeper keeper) {
    dlock_guard_dismiss(guard_of(keeper));
}

void dlock_keeper_answer(struct dlock_keeper keeper, bool was_held_to_end) {
    struct handle handle = sharers_of(keeper)->handle;
    if (was_held_to_end) {
        dlock_handle_lock(handle, BYTE_RELEASED);
    }
    dlock_handle_unlock(handle, BYTE_GRANTED);
    // `dlock release --fd` waits for this byte, and then reads BYTE_RELEASED (release.c).
    dlock_handle_unlock(handle, BYTE_KEPT);
    // BYTE_RELEASED is unlocked when the keeper exits, so the keeper stays until the answer has been read.
    dlock_handle_await(handle, BYTE_LISTENING);
}
