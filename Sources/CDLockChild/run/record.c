#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "record.h"

#include <signal.h>
#include <stddef.h>
#include <unistd.h>

#include "group.h"

// The list of the processes that have to end before a lock is released. `dlock` (or the keeper of `dlock hold`) and its
// guard process share the list in memory. Either may be killed or stopped at any moment, so the list only grows, and
// has no mutex.
//
// An entry matches a process only if both the pid and the start time agree, so that no signal hits a reused pid.

enum { most_workers = sizeof ((struct work_record *)0)->workers / sizeof(struct worker) };

uint32_t dlock_record_count(struct work_record *record) {
    uint32_t count = atomic_load(&record->count);
    return count < most_workers ? count : most_workers;
}

struct worker *dlock_record_find(struct work_record *record, const struct process_view *view) {
    for (uint32_t i = 0; i < dlock_record_count(record); i++) {
        struct worker *worker = &record->workers[i];
        if (atomic_load(&worker->pid) == view->pid && worker->start == view->start) {
            return worker;
        }
    }
    return NULL;
}

void dlock_record_add(struct work_record *record, const struct process_view *view) {
    uint32_t index = dlock_record_count(record) < most_workers ? atomic_fetch_add(&record->count, 1) : most_workers;
    if (index < most_workers) {
        struct worker *worker = &record->workers[index];
        worker->start = view->start;
        worker->parent = view->parent;
        atomic_store(&worker->is_guard, view->is_guard);
        // The pid comes last, since it publishes the entry to the other process.
        atomic_store(&worker->pid, view->pid);
    }
}

bool dlock_record_has_living(int proc, struct work_record *record, pid_t pid) {
    for (uint32_t i = 0; i < dlock_record_count(record); i++) {
        struct worker *worker = &record->workers[i];
        struct process_view view;
        if (atomic_load(&worker->pid) == pid && dlock_view_pid(proc, pid, &view) == LIVES &&
            view.start == worker->start) {
            return true;
        }
    }
    return false;
}

bool dlock_worker_lives(int proc, struct worker *worker, struct process_view *view) {
    pid_t pid = atomic_load(&worker->pid);
    return pid != 0 && dlock_view_pid(proc, pid, view) == LIVES && view->start == worker->start;
}

bool dlock_worker_signal(int proc, struct worker *worker, int signal_number) {
    pid_t pid = atomic_load(&worker->pid);
    int pidfd = dlock_process_open(pid);
    // Check the start time after opening the pidfd. If it matches, the pidfd refers to the recorded process.
    struct process_view view;
    bool was_sent = false;
    if (dlock_worker_lives(proc, worker, &view) && !view.is_guard) {
        was_sent = dlock_process_signal(pidfd, pid, signal_number) == 0;
    }
    if (pidfd >= 0) {
        close(pidfd);
    }
    return was_sent;
}

void dlock_worker_ask(int proc, struct worker *worker) {
    dlock_worker_signal(proc, worker, SIGTERM);
    atomic_store(&worker->asker, was_asked);
    dlock_worker_signal(proc, worker, SIGCONT);
}

/// Whether a process has a living guard as its child, which shows that the process is a nested `dlock`.
static bool has_guard(int proc, struct work_record *record, pid_t pid) {
    for (uint32_t i = 0; i < dlock_record_count(record); i++) {
        struct worker *worker = &record->workers[i];
        struct process_view view;
        if (atomic_load(&worker->is_guard) && worker->parent == pid && dlock_worker_lives(proc, worker, &view)) {
            return true;
        }
    }
    return false;
}

bool dlock_record_is_of_inner_dlock(int proc, struct work_record *record, uint32_t index) {
    pid_t ancestor = record->workers[index].parent;
    for (uint32_t i = index; i > 0; i--) {
        struct worker *worker = &record->workers[i - 1];
        if (atomic_load(&worker->pid) != ancestor) {
            continue;
        }
        if (has_guard(proc, record, ancestor)) {
            return true;
        }
        ancestor = worker->parent;
    }
    return false;
}
