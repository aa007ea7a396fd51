#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "held_work.h"

#include <signal.h>
#include <unistd.h>

#include "loggers.h"
#include "shell.h"
#include "shell_signal.h"
#include "signal_batch.h"

// Ends the "work" under `dlock hold` after its lock is lost: the script that has the hold's descriptor, and the
// processes that it has started. The keeper, which holds the lock in the background, runs this code. Its guard does if
// the keeper is killed or stopped.
//
// Each process is signalled singly, parents first, and is "asked" at most once: it gets TERM and then CONT. A shell may
// get another signal than TERM (shell_signal.h). The script is never stopped, since its parent would take that for
// Ctrl-Z.

/// A living process of the record, during one pass over it.
struct target {
    /// A descriptor of /proc.
    int proc;
    const struct sharers *sharers;
    struct work_record *record;
    uint32_t index;
    struct process_view view;
    /// Whether its parent is alive and recorded too.
    bool has_parent_in_work;
    /// Collects the signals of this pass; NULL if each is sent at once.
    struct signal_batch *batch;
};

typedef void (*worker_action)(const struct target *target);

/// Whether the work has several shells with job control. No order of single signals is safe then. If the inner shell
/// ends first, the outer one starts its next step. If the outer one ends first, the kernel sends HUP to the step in the
/// terminal's foreground, and the inner shell starts its next one.
static bool has_nested_shells(int proc, struct work_record *record) {
    int count = 0;
    for (uint32_t i = 0; i < dlock_record_count(record); i++) {
        struct process_view view;
        if (dlock_worker_lives(proc, &record->workers[i], &view) && dlock_shell_has_job_control(&view)) {
            count++;
        }
    }
    return count > 1;
}

/// Calls `action` for each living process. Parents come first, so that a script cannot start its next step when a child
/// dies. Returns whether any process may be alive.
static bool for_each_living(const struct sharers *sharers, struct work_record *record, worker_action action) {
    int proc = dlock_proc_open();
    if (proc < 0) {
        return true;
    }
    struct signal_batch signals;
    struct signal_batch *batch = has_nested_shells(proc, record) && dlock_signal_batch_open(&signals) ? &signals : NULL;
    bool has_found = false;
    for (uint32_t i = 0; i < dlock_record_count(record); i++) {
        struct worker *worker = &record->workers[i];
        struct process_view view;
        if (!dlock_worker_lives(proc, worker, &view)) {
            continue;
        }
        // Skip nested guards and keepers: they release other locks, and exit by themselves. The flag remembers a guard,
        // which loses its name when it executes `dlock release`.
        if (view.is_guard) {
            atomic_store(&worker->is_guard, true);
        }
        if (view.is_keeper || atomic_load(&worker->is_guard)) {
            continue;
        }
        has_found = true;
        bool has_parent_in_work = dlock_record_has_living(proc, record, view.parent);
        struct target target = {proc, sharers, record, i, view, has_parent_in_work, batch};
        action(&target);
    }
    if (batch != NULL) {
        dlock_signal_batch_send(batch);
    }
    close(proc);
    return has_found;
}

static void send_signal(const struct target *target, int signal_number) {
    struct worker *worker = &target->record->workers[target->index];
    if (target->batch != NULL) {
        if (dlock_signal_batch_add(target->batch, target->proc, worker, signal_number)) {
            return;
        }
        // The collected signals come first, since they are those of the parents.
        dlock_signal_batch_send(target->batch);
    }
    dlock_worker_signal(target->proc, worker, signal_number);
}

/// The signal that asks a process to end. A caller of `dlock hold` counts as a shell, whatever its name, until its
/// `exec`. Other programs keep their grace period even if they ignore TERM, as workers do whose parent ends them in order.
static int asking_signal(const struct target *target) {
    const struct process_view *view = &target->view;
    bool is_shell = dlock_sharers_has_unchanged_caller(target->sharers, view) || dlock_shell_has_known_name(view->pid);
    return is_shell ? dlock_shell_signal(view) : SIGTERM;
}

/// Asks a process to end, unless it is a logger (loggers.h), belongs to a nested `dlock`, or was asked before.
static void ask_once(const struct target *target) {
    struct worker *worker = &target->record->workers[target->index];
    if (atomic_load(&worker->is_logger) || atomic_load(&worker->asker) != not_asked) {
        return;
    }
    if (dlock_record_is_of_inner_dlock(target->proc, target->record, target->index)) {
        return;
    }
    if (atomic_exchange(&worker->asker, was_asked) == not_asked) {
        send_signal(target, asking_signal(target));
        // A stopped process could not handle the signal.
        send_signal(target, SIGCONT);
    }
}

/// Asks only orphans. A new process with a living parent is part of that parent's cleanup, and may finish.
static void ask_orphan(const struct target *target) {
    if (!target->has_parent_in_work) {
        ask_once(target);
    }
}

/// Keeps a process from forking. A stopped process stays the parent of its children, so the next scan finds them. A
/// process without a parent in the work, such as the script, must not be stopped, and is killed at once.
static void halt(const struct target *target) {
    send_signal(target, target->has_parent_in_work ? SIGSTOP : SIGKILL);
}

/// Not in a batch: the order no longer matters, and nothing may lose this signal.
static void kill_worker(const struct target *target) {
    dlock_worker_signal(target->proc, &target->record->workers[target->index], SIGKILL);
}

/// Records the work and the loss. Returns `false` if the loss was recorded before.
static bool record_loss(const struct sharers *sharers, struct work_record *record) {
    // A second scan finds children with lower pids than their parents. Scanning until nothing is new would delay the
    // signal, since a busy script has new processes at every scan.
    if (dlock_sharers_find(sharers, record)) {
        dlock_sharers_find(sharers, record);
    }
    // `dlock release` waits for this byte. In an exit trap it would wait for the keeper, which waits for the trap.
    dlock_handle_unlock(sharers->handle, BYTE_KEPT);
    return !atomic_exchange(&record->is_lost, true);
}

void dlock_held_work_terminate(const struct sharers *sharers, struct work_record *record) {
    if (record_loss(sharers, record)) {
        dlock_loggers_spare(sharers, record);
        for_each_living(sharers, record, ask_once);
        atomic_store(&record->is_ending, true);
    }
}

void dlock_held_work_ask_orphans(const struct sharers *sharers, struct work_record *record) {
    dlock_sharers_find(sharers, record);
    for_each_living(sharers, record, ask_orphan);
}

void dlock_held_work_kill(const struct sharers *sharers, struct work_record *record) {
    record_loss(sharers, record);
    int scans = 0;
    do {
        for_each_living(sharers, record, halt);
    } while (dlock_sharers_find(sharers, record) && ++scans < most_scans);
    for_each_living(sharers, record, kill_worker);
    atomic_store(&record->was_killed, true);
}

bool dlock_held_work_has_ended(const struct sharers *sharers, struct work_record *record) {
    if (!atomic_load(&record->is_lost)) {
        return !dlock_handle_is_locked(sharers->handle, BYTE_WANTED);
    }
    bool has_new_work = dlock_sharers_find(sharers, record);
    bool has_living = for_each_living(sharers, record, atomic_load(&record->was_killed) ? kill_worker : ask_orphan);
    if (has_living || has_new_work) {
        return false;
    }
    // A process of another user may have the descriptor, and only the locked byte reveals that.
    return !dlock_handle_is_locked(sharers->handle, BYTE_WANTED);
}
