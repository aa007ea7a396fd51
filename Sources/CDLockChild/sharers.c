#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "sharers.h"

#include <fcntl.h>
#include <signal.h>
#include <stddef.h>
#include <unistd.h>

#include "numbers.h"
#include "prompt.h"

// Finds the "work" of `dlock hold`: the processes that have to end if its lock is lost. This file only adds them to a
// record, and held_work.c sends them TERM and KILL.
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
// The user's interactive shell and its unrelated jobs are "bystanders": they may have the descriptor, but must survive.
// Parameters named `proc` are descriptors of /proc, and LIVES means that a process exists and is no zombie.

static bool is_same(const struct process_view *one, const struct process_view *other) {
    return one->pid == other->pid && one->start == other->start;
}

/// Start times count in clock ticks, so the pids break a tie.
static bool is_older(const struct process_view *one, const struct process_view *other) {
    return one->start != other->start ? one->start < other->start : one->pid < other->pid;
}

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

/// Walks up from the front through the ancestors that have the descriptor, the `callers`. The last one is the `script`,
/// and its child on that path the `job`. The walk stops at an interactive shell, which sets `is_at_prompt`. If no
/// ancestor has the descriptor, the script is the front's parent. Returns whether the keeper could end the script.
bool dlock_sharers_find_script(int proc, struct sharers *sharers) {
    if (!find_parent(proc, &sharers->front, &sharers->script) || !can_inspect_and_signal(sharers->script.pid)) {
        return false;
    }
    struct process_view child = sharers->front;
    struct process_view parent;
    for (int i = 0; i < most_ancestors && !sharers->is_at_prompt && find_parent(proc, &child, &parent); i++) {
        if (!dlock_process_has_lock(parent.pid, sharers->handle.base + BYTE_PROBE)) {
            break;
        }
        sharers->script = parent;
        sharers->job = child;
        sharers->is_at_prompt = dlock_prompt_is_interactive(&parent);
        sharers->callers[sharers->caller_count++] = parent;
        child = parent;
    }
    // `child` is the script here, if any ancestor has the descriptor. Pid 1 cannot be killed from inside its namespace,
    // which is harmless only for an interactive shell, since that is spared anyway.
    return sharers->is_at_prompt || child.pid != 1;
}

/// The state of one pass over /proc.
struct scan {
    const struct sharers *sharers;
    struct work_record *record;
    struct sharers_found found;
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

/// Whether the script is still an interactive shell. After `exec PROGRAM` it is no bystander, and enters the record.
static bool is_at_prompt(const struct scan *scan) {
    return scan->sharers->is_at_prompt && dlock_record_find(scan->record, &scan->sharers->script) == NULL;
}

/// Whether a process has had the descriptor, or must have inherited it from the interactive shell.
static bool is_known_to_have_shared(const struct scan *scan, const struct process_view *view) {
    const struct sharers *sharers = scan->sharers;
    for (int i = 0; i < sharers->caller_count; i++) {
        if (is_same(view, &sharers->callers[i])) {
            return true;
        }
    }
    return view->parent == sharers->script.pid && is_at_prompt(scan) && shares(sharers, &sharers->script);
}

/// Whether a process has the descriptor, or is presumed to have it while /proc hides its descriptors, as for `sudo`.
static bool may_share(const struct scan *scan, const struct process_view *view) {
    if (shares(scan->sharers, view)) {
        return true;
    }
    return is_known_to_have_shared(scan, view) && dlock_process_hides_descriptors(view->pid);
}

/// Whether a process is, or descends from, a job of the interactive shell that is unrelated to the hold: one from
/// before the hold, or from after the loss. `is_lost` is set only after the scans at the loss have recorded the running
/// jobs, so a job that is not in the record by then is a later one.
///
/// An orphan's ancestors do not lead to the shell. It is unrelated if it, or an ancestor, is a sharer that is older
/// than the front.
static bool is_of_other_job(int proc, const struct scan *scan, struct process_view view) {
    const struct sharers *sharers = scan->sharers;
    bool is_earlier = false;
    for (int i = 0; i < most_ancestors; i++) {
        if (is_same(&view, &sharers->job) || is_same(&view, &sharers->script)) {
            return false;
        }
        if (dlock_record_find(scan->record, &view) != NULL) {
            return false;
        }
        struct process_view parent;
        if (!find_parent(proc, &view, &parent)) {
            break;
        }
        if (is_same(&parent, &sharers->script)) {
            return is_older(&view, &sharers->front) || atomic_load(&scan->record->is_lost);
        }
        is_earlier = is_earlier || (is_older(&view, &sharers->front) && shares(sharers, &view));
        view = parent;
    }
    return is_earlier;
}

/// A search for a child of the interactive shell in a process group.
struct job_search {
    pid_t shell;
    pid_t group;
    struct process_view member;
    bool is_found;
};

static bool search_job(int proc, const char *pid_text, void *context) {
    struct job_search *search = context;
    struct process_view *member = &search->member;
    search->is_found =
        dlock_view(proc, pid_text, member) == LIVES && member->parent == search->shell && member->group == search->group;
    return !search->is_found;
}

/// Whether a process group is that of an unrelated job. An orphan cannot be traced through its parent, but is still in
/// the group of its job. The leader of that group may have exited, as in a pipeline.
static bool is_in_group_of_other_job(int proc, const struct scan *scan, pid_t group) {
    struct job_search search = {.shell = scan->sharers->script.pid, .group = group};
    if (dlock_view_pid(proc, group, &search.member) == LIVES) {
        search.is_found = search.member.parent == search.shell;
    } else {
        dlock_each_number("/proc", search_job, &search);
    }
    return search.is_found && is_of_other_job(proc, scan, search.member);
}

/// Whether a process is spared even if it has the descriptor, or a parent in the work. That includes the keeper of any
/// hold, which has a lock to release.
static bool is_bystander(int proc, const struct scan *scan, const struct process_view *view) {
    const struct sharers *sharers = scan->sharers;
    if (view->is_keeper || (is_older(view, &sharers->front) && dlock_prompt_is_interactive(view))) {
        return true;
    }
    if (!is_at_prompt(scan)) {
        return false;
    }
    if (is_of_other_job(proc, scan, *view)) {
        return true;
    }
    return view->group != sharers->front.group && is_in_group_of_other_job(proc, scan, view->group);
}

/// Records a process if it is a sharer or a child of recorded work, and no bystander.
static void add_if_work(int proc, struct scan *scan, const struct process_view *view, int depth) {
    if (dlock_record_find(scan->record, view) != NULL) {
        return;
    }
    // A guard is never work for having the descriptor. That of a nested `dlock` is recorded as a child of work, but
    // gets no signal: it has its own lock to release.
    bool is_sharer = !view->is_guard && may_share(scan, view);
    if (!is_sharer && !dlock_record_has_living(proc, scan->record, view->parent)) {
        return;
    }
    if (is_bystander(proc, scan, view)) {
        scan->found.has_bystander |= is_sharer;
        return;
    }
    // Signals go out in the order of the record. Parents must come first, so that a script cannot start its next step
    // when a child dies. But the scan has not reached a parent with a higher pid yet.
    struct process_view parent;
    if (depth < most_ancestors && find_parent(proc, view, &parent)) {
        add_if_work(proc, scan, &parent, depth + 1);
    }
    dlock_record_add(scan->record, view);
    scan->found.has_new_work = true;
}

static bool scan_process(int proc, const char *pid_text, void *context) {
    struct process_view view;
    if (dlock_view(proc, pid_text, &view) == LIVES) {
        add_if_work(proc, context, &view, 0);
    }
    return true;
}

/// Scans /proc once. `has_new_work` tells the caller that another scan may find more. `has_bystander` tells it that
/// BYTE_WANTED may stay locked even after all work has ended.
struct sharers_found dlock_sharers_find(const struct sharers *sharers, struct work_record *record) {
    struct scan scan = {sharers, record, {false, false}};
    dlock_each_number("/proc", scan_process, &scan);
    return scan.found;
}
