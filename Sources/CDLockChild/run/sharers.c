#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "sharers.h"

#include <fcntl.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include "numbers.h"

// Finds the "work" of `dlock hold`: the processes that have to end if its lock is lost. This file only adds them to a
// record, and held_work.c signals them.
//
// A script opens a file (`exec 9>>FILE`), runs `dlock hold --fd 9 NAME`, and has the lock until the last copy of that
// descriptor is closed. The "front" is the `dlock hold` process that the script waits for. Its child, the "keeper",
// holds the lock in the background. The keeper's "guard" is a process that ends the work if the keeper is killed or
// stopped. Both run this code, and share the record.
//
// The work is the "sharers", which have the script's open file description, and their descendants. They are recognized
// by a lock on one byte of the file, taken through the script's descriptor: /proc/PID/fdinfo shows it for exactly the
// sharers. Each hold has its own bytes, from the random offset `handle.base`. The keeper locks BYTE_PROBE for a moment
// before it waits for the lock, to find the script. It locks BYTE_WANTED only once it has the lock, for the whole hold.
//
// Parameters named `proc` are descriptors of /proc, and LIVES means that a process exists and is no zombie.

/// Reads the parent of a process. A "parent" that is younger than the child has a reused pid, and is rejected.
static bool find_parent(int proc, const struct process_view *child, struct process_view *parent) {
    return dlock_view_pid(proc, child->parent, parent) == LIVES && parent->start <= child->start;
}

/// Whether this process may see the descriptors of another one, and send it signals.
static bool can_inspect_and_signal(pid_t pid) {
    int folder = open(dlock_process_path(pid, "fdinfo").text, O_RDONLY | O_CLOEXEC);
    if (folder < 0) {
        return false;
    }
    close(folder);
    return kill(pid, 0) == 0;
}

/// Walks up from the front through the ancestors that have the descriptor, the `callers`. The last one is the `script`.
/// If no ancestor has the descriptor, the script is the front's parent. Returns whether the keeper could end it.
bool dlock_sharers_find_script(int proc, struct sharers *sharers) {
    if (!find_parent(proc, &sharers->front, &sharers->script) || !can_inspect_and_signal(sharers->script.pid)) {
        return false;
    }
    struct process_view child = sharers->front;
    struct process_view parent;
    for (int i = 0; i < most_ancestors && find_parent(proc, &child, &parent); i++) {
        if (!dlock_process_has_lock(parent.pid, sharers->handle.base + BYTE_PROBE)) {
            break;
        }
        sharers->script = parent;
        sharers->callers[sharers->caller_count++] = parent;
        child = parent;
    }
    // `child` is the script here, if any ancestor has the descriptor. Pid 1 cannot be killed from inside its namespace.
    return child.pid != 1;
}

/// The view that a process had when the hold began, if it is a caller; else NULL.
static const struct process_view *find_caller(const struct sharers *sharers, const struct process_view *view) {
    for (int i = 0; i < sharers->caller_count; i++) {
        const struct process_view *caller = &sharers->callers[i];
        if (caller->pid == view->pid && caller->start == view->start) {
            return caller;
        }
    }
    return NULL;
}

bool dlock_sharers_has_unchanged_caller(const struct sharers *sharers, const struct process_view *view) {
    const struct process_view *caller = find_caller(sharers, view);
    return caller != NULL && strcmp(caller->name, view->name) == 0;
}

/// The state of one pass over /proc.
struct scan {
    const struct sharers *sharers;
    struct work_record *record;
    bool has_new_work;
};

/// Whether /proc shows the hold's locked byte for a descriptor of the process.
static bool shares(const struct sharers *sharers, const struct process_view *view) {
    int64_t offset = sharers->handle.base + BYTE_WANTED;
    if (dlock_descriptor_has_lock(view->pid, sharers->descriptor, offset)) {
        return true;
    }
    // Search the other descriptors only in processes that are not older than the script. Reading all descriptors of the
    // machine's servers would delay the signals.
    return view->start >= sharers->script.start && dlock_process_has_lock(view->pid, offset);
}

/// Whether a process has the descriptor, or is presumed to have it while /proc hides its descriptors, as for `sudo`.
static bool may_share(const struct sharers *sharers, const struct process_view *view) {
    if (shares(sharers, view)) {
        return true;
    }
    return find_caller(sharers, view) != NULL && dlock_process_hides_descriptors(view->pid);
}

/// Records a process if it is a sharer or a child of recorded work. The keeper of any hold is left out, since it has a
/// lock to release.
static void add_if_work(int proc, struct scan *scan, const struct process_view *view, int depth) {
    if (view->is_keeper || dlock_record_find(scan->record, view) != NULL) {
        return;
    }
    // A guard is never work for having the descriptor. That of a nested `dlock` is recorded as a child of work, but
    // gets no signal: it has its own lock to release.
    bool is_sharer = !view->is_guard && may_share(scan->sharers, view);
    if (!is_sharer && !dlock_record_has_living(proc, scan->record, view->parent)) {
        return;
    }
    // Signals go out in the order of the record. Parents must come first, so that a script cannot start its next step
    // when a child dies. But the scan has not reached a parent with a higher pid yet.
    struct process_view parent;
    if (depth < most_ancestors && find_parent(proc, view, &parent)) {
        add_if_work(proc, scan, &parent, depth + 1);
    }
    dlock_record_add(scan->record, view);
    scan->has_new_work = true;
}

static bool scan_process(int proc, const char *pid_text, void *context) {
    struct process_view view;
    if (dlock_view(proc, pid_text, &view) == LIVES) {
        add_if_work(proc, context, &view, 0);
    }
    return true;
}

bool dlock_sharers_find(const struct sharers *sharers, struct work_record *record) {
    struct scan scan = {sharers, record, false};
    dlock_each_number("/proc", scan_process, &scan);
    return scan.has_new_work;
}
