#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "held_work.h"

#include <signal.h>
#include <unistd.h>

#include "loggers.h"

// Ends the "work" under `dlock hold` after its lock is lost: the script that has the hold's descriptor, and the
// processes that it has started. The keeper, which holds the lock in the background, runs this code. Its guard does if
// the keeper is killed or stopped.
//
// Each process is signalled singly, parents first, and is "asked" (TERM, then CONT) at most once. The script is never
// stopped, since its parent would take that for Ctrl-Z.

/// Acts on a living process of the record. `has_parent_in_work` says whether its parent is alive and recorded too.
typedef void (*worker_action)(int proc, struct work_record *record, uint32_t index, bool has_parent_in_work);

/// Calls `action` for each living process. Parents come first, so that a script cannot start its next step when a child
/// dies. Returns whether any process may be alive.
static bool for_each_living(struct work_record *record, worker_action action) {
    int proc = dlock_proc_open();
    if (proc < 0) {
        return true;
    }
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
        action(proc, record, i, dlock_record_has_living(proc, record, view.parent));
    }
    close(proc);
    return has_found;
}

/// Asks a process to end, unless it is a logger (loggers.h), belongs to a nested `dlock`, or was asked before.
static void ask_once(int proc, struct work_record *record, uint32_t index, bool has_parent_in_work) {
    (void)has_parent_in_work;
    struct worker *worker = &record->workers[index];
    if (atomic_load(&worker->is_logger)) {
        return;
    }
    if (atomic_load(&worker->asker) != not_asked || dlock_record_is_of_inner_dlock(proc, record, index)) {
        return;
    }
    if (atomic_exchange(&worker->asker, was_asked) == not_asked) {
        dlock_worker_ask(proc, worker);
    }
}

/// Asks only orphans. A new process with a living parent is part of that parent's cleanup, and may finish.
static void ask_orphan(int proc, struct work_record *record, uint32_t index, bool has_parent_in_work) {
    if (!has_parent_in_work) {
        ask_once(proc, record, index, has_parent_in_work);
    }
}

/// Keeps a process from forking. A stopped process stays the parent of its children, so the next scan finds them. A
/// process without a parent in the work, such as the script, must not be stopped, and is killed at once.
static void halt(int proc, struct work_record *record, uint32_t index, bool has_parent_in_work) {
    dlock_worker_signal(proc, &record->workers[index], has_parent_in_work ? SIGSTOP : SIGKILL);
}

static void kill_worker(int proc, struct work_record *record, uint32_t index, bool has_parent_in_work) {
    (void)has_parent_in_work;
    dlock_worker_signal(proc, &record->workers[index], SIGKILL);
}

/// Records the work and the loss. Returns `false` if the loss was recorded before.
static bool record_loss(const struct sharers *sharers, struct work_record *record) {
    // A second scan finds children with lower pids than their parents. Scanning until nothing is new would delay the
    // signal, since a busy script has new processes at every scan.
    if (dlock_sharers_find(sharers, record).has_new_work) {
        dlock_sharers_find(sharers, record);
    }
    // `dlock release` waits for this byte. In an exit trap it would wait for the keeper, which waits for the trap.
    dlock_handle_unlock(sharers->handle, BYTE_KEPT);
    return !atomic_exchange(&record->is_lost, true);
}

void dlock_held_work_terminate(const struct sharers *sharers, struct work_record *record) {
    if (record_loss(sharers, record)) {
        dlock_loggers_spare(sharers, record);
        for_each_living(record, ask_once);
        atomic_store(&record->is_ending, true);
    }
}

void dlock_held_work_ask_orphans(const struct sharers *sharers, struct work_record *record) {
    dlock_sharers_find(sharers, record);
    for_each_living(record, ask_orphan);
}

void dlock_held_work_kill(const struct sharers *sharers, struct work_record *record) {
    record_loss(sharers, record);
    int scans = 0;
    do {
        for_each_living(record, halt);
    } while (dlock_sharers_find(sharers, record).has_new_work && ++scans < most_scans);
    for_each_living(record, kill_worker);
    atomic_store(&record->was_killed, true);
}

bool dlock_held_work_has_ended(const struct sharers *sharers, struct work_record *record) {
    if (!atomic_load(&record->is_lost)) {
        return !dlock_handle_is_locked(sharers->handle, BYTE_WANTED);
    }
    struct sharers_found found = dlock_sharers_find(sharers, record);
    bool has_living = for_each_living(record, atomic_load(&record->was_killed) ? kill_worker : ask_orphan);
    if (has_living || found.has_new_work) {
        return false;
    }
    // A process of another user may have the descriptor, and only the locked byte reveals that. But the byte proves
    // nothing while a bystander, such as an interactive shell, has the descriptor too.
    return found.has_bystander || !dlock_handle_is_locked(sharers->handle, BYTE_WANTED);
}
