#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

#include "CDLockChild.h"
#include "descriptors.h"
#include "error_stream.h"
#include "guard.h"
#include "sharers.h"
#include "shell.h"
#include "signals.h"
#include "title.h"

/// How often the keeper looks for its script where the system cannot report its end, in milliseconds.
enum { script_interval = 200 };

/// A keeper has one hold.
static struct sharers sharers;
static struct guard guard;

static struct handle handle_of_script(void) {
    return (struct handle){sharers.descriptor, sharers.handle.base};
}

static struct work held_work(void) {
    return (struct work){no_group, &guard.terms->record, &sharers};
}

// MARK: Before the wait

/// Forgets the lost holds of the script's descriptor. Returns whether it has one that is still kept.
static bool is_in_use(void) {
    struct handle earlier = {sharers.descriptor, 0};
    while ((earlier.base = dlock_handle_find(sharers.descriptor)) != 0) {
        if (dlock_handle_is_locked(earlier, BYTE_KEPT) || dlock_handle_unlock(earlier, BYTE_WANTED) != 0) {
            return true;
        }
    }
    return false;
}

/// Requires that ``BYTE_PROBE`` is locked.
static enum dlock_hold_obstacle find_script(int proc) {
    if (!dlock_descriptor_has_lock(getpid(), sharers.descriptor, sharers.handle.base + BYTE_PROBE)) {
        return dlock_hold_obstacle_system;
    }
    if (dlock_view_pid(proc, getppid(), &sharers.front) != LIVES || !dlock_sharers_find_script(proc, &sharers)) {
        return dlock_hold_obstacle_script;
    }
    return dlock_hold_obstacle_none;
}

static enum dlock_hold_obstacle examine(int proc, int *error) {
    // The /proc of another namespace has other numbers, so signals would hit strangers.
    struct process_view self;
    if (dlock_view(proc, "self", &self) != LIVES || self.number != getpid()) {
        return dlock_hold_obstacle_system;
    }
    if (is_in_use()) {
        return dlock_hold_obstacle_in_use;
    }
    sharers.handle.descriptor = dlock_descriptor_reopen(sharers.descriptor, O_WRONLY | O_APPEND);
    *error = sharers.handle.descriptor < 0 ? errno : dlock_handle_lock(sharers.handle, BYTE_KEPT);
    if (*error == 0) {
        *error = dlock_handle_lock(handle_of_script(), BYTE_PROBE);
    }
    if (*error != 0) {
        return dlock_hold_obstacle_file;
    }
    enum dlock_hold_obstacle obstacle = find_script(proc);
    dlock_handle_unlock(handle_of_script(), BYTE_PROBE);
    return obstacle;
}

enum dlock_hold_obstacle dlock_keeper_prepare(int descriptor, uint64_t random, int *error) {
    sharers.descriptor = descriptor;
    sharers.handle.base = dlock_handle_base(random);
    int proc = dlock_proc_open();
    enum dlock_hold_obstacle obstacle = examine(proc, error);
    close_end(&proc);
    return obstacle;
}

pid_t dlock_keeper_script(char *name, size_t size) {
    dlock_shell_script_name(sharers.script.number, name, size);
    return sharers.script.number;
}

bool dlock_keeper_has_caller(void) {
    return sharers.caller_count > 0;
}

uint64_t dlock_keeper_offset(void) {
    return (uint64_t)sharers.handle.base + BYTE_WANTED;
}

void dlock_keeper_hide_arguments(void) {
    dlock_title_set(WAITING_HOLD_TITLE);
}

bool dlock_keeper_sees_release(void) {
    return dlock_handle_has_release(sharers.handle.descriptor);
}

// MARK: The hold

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
static int bind_descriptor(void) {
    dlock_handle_begin_binding(sharers.handle.descriptor);
    // Another hold may have taken the descriptor during the wait.
    int error = is_in_use() ? EBUSY : dlock_handle_lock(handle_of_script(), BYTE_WANTED);
    dlock_handle_end_binding(sharers.handle.descriptor);
    if (error == 0) {
        dlock_handle_lock(sharers.handle, BYTE_GRANTED);
    }
    return error;
}

static int close_streams(void) {
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null < 0) {
        return errno;
    }
    dup2(null, STDIN_FILENO);
    dup2(null, STDOUT_FILENO);
    dlock_error_stream_park(sharers.script.number, null);
    close(null);
    return 0;
}

static int start_guard(const struct guard_plan *plan) {
    // No handler of this program may run in the forked process.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = dlock_guard_start(plan, &guard);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return error;
}

int dlock_keeper_begin(const char *const *return_arguments, const char *const *return_environment) {
    struct guard_plan plan = {
        .parent = getpid(),
        .group = no_group,
        .sharers = &sharers,
        .terminate_at = INT64_MAX,
        .kill_at = INT64_MAX,
        .foreign = {-1, -1, -1, -1},
        .return_arguments = return_arguments,
        .return_environment = return_environment,
    };
    leave_script();
    int error = bind_descriptor();
    if (error != 0) {
        return error;
    }
    error = close_streams();
    if (error != 0) {
        dlock_handle_unlock(handle_of_script(), BYTE_WANTED);
        return error;
    }
    // The guard must not inherit the script's descriptor: until it had closed that, the hold would outlast its block.
    dlock_descriptors_close_inherited();
    return start_guard(&plan);
}

void dlock_keeper_set_deadlines(int64_t terminate_at, int64_t kill_at) {
    dlock_guard_set_deadlines(&guard, terminate_at, kill_at);
}

void dlock_keeper_await_close(void) {
    dlock_handle_await(sharers.handle, BYTE_WANTED);
}

bool dlock_keeper_keeps_reader_waiting(void) {
    return dlock_error_stream_keeps_reader_waiting();
}

static bool script_lives(int proc) {
    struct process_view view;
    return dlock_view_pid(proc, sharers.script.number, &view) == LIVES && view.start == sharers.script.start;
}

void dlock_keeper_await_script(void) {
    int proc = dlock_proc_open();
    struct pollfd script = {dlock_process_open(sharers.script.number), POLLIN, 0};
    while (script.revents == 0 && script_lives(proc)) {
        poll(&script, 1, script.fd >= 0 ? -1 : script_interval);
    }
    close_end(&script.fd);
    close_end(&proc);
}

void dlock_keeper_drop_errors(bool has_guard) {
    dlock_error_stream_drop();
    if (has_guard) {
        atomic_store(&guard.terms->has_script_exited, true);
        dlock_guard_wake(&guard);
    }
}

void dlock_keeper_terminate_work(void) {
    dlock_work_terminate(held_work(), atomic_load(&guard.terms->kill_at));
}

void dlock_keeper_kill_work(void) {
    dlock_work_kill(held_work());
}

void dlock_keeper_await_work(void) {
    dlock_work_await_end(held_work());
}

void dlock_keeper_dismiss_guard(void) {
    dlock_guard_dismiss(&guard);
}

// MARK: The release

void dlock_keeper_answer(bool was_held_to_end) {
    if (was_held_to_end) {
        dlock_handle_lock(sharers.handle, BYTE_RELEASED);
    }
    dlock_handle_unlock(sharers.handle, BYTE_GRANTED);
    dlock_handle_unlock(sharers.handle, BYTE_KEPT);
    dlock_handle_await(sharers.handle, BYTE_LISTENING);
}

static int release_hold(struct handle of_script, bool *was_lost) {
    // A description of its own, so that its locks end with this process.
    struct handle own = {dlock_descriptor_reopen(of_script.descriptor, O_WRONLY | O_APPEND), of_script.base};
    if (own.descriptor < 0) {
        return errno;
    }
    bool is_listening = dlock_handle_lock(own, BYTE_LISTENING) == 0;
    int error = dlock_handle_unlock(of_script, BYTE_WANTED);
    if (error == 0) {
        dlock_handle_await(own, BYTE_KEPT);
        // Of two releases at the same time, the first one gets the answer.
        *was_lost = is_listening && !dlock_handle_is_locked(own, BYTE_RELEASED);
    }
    close(own.descriptor);
    return error;
}

int dlock_hold_release(int descriptor, bool *was_lost) {
    dlock_signals_reset(false);
    *was_lost = false;
    struct handle of_script = {descriptor, dlock_handle_find(descriptor)};
    return of_script.base != 0 ? release_hold(of_script, was_lost) : 0;
}
