#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "work.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <unistd.h>

#include "CDLockChild.h"
#include "held_work.h"
#include "numbers.h"
#include "signal_state.h"
#include "view.h"

// Finds and ends the "work" of a locked command: the members of its process group, and their descendants in other
// groups. The lock must last until all of them have ended. `dlock` runs this code, and so does its guard process if
// `dlock` is killed or stopped; the two share the record of the processes found.
//
// A descendant can be traced only while its parent lives. So the group is stopped, and /proc is scanned, before TERM or
// KILL is sent. To "ask" a process is to send it TERM and then CONT. The work of `dlock hold` has `sharers` and no
// group, and is passed on to held_work.c.

/// The longest wait for the members of the group to stop, in nanoseconds; one may be stuck in the kernel. Must be less
/// than `terminate_delay` in guard.c, after which the guard would send a second TERM.
static const int64_t longest_stop = 200 * 1000 * 1000;

/// Whether the parent of a process is in the group. If so, `parent` has its state.
static bool has_parent_in_group(int proc, struct work work, const struct process_view *view, struct process_view *parent) {
    return dlock_view_pid(proc, view->parent, parent) == LIVES && parent->group == work.group.number;
}

/// Records a member of the group after its ancestors in the group, which can have higher pids.
static void add_member(int proc, struct work work, const struct process_view *view) {
    struct process_view parent;
    if (has_parent_in_group(proc, work, view, &parent) && dlock_record_find(work.record, &parent) == NULL) {
        add_member(proc, work, &parent);
    }
    dlock_record_add(work.record, view);
}

/// The state of one pass over /proc.
struct scan {
    struct work work;
    /// The text by which an orphan's environment is recognized; NULL if the scan ignores orphans.
    const char *marker;
    /// Whether the group still has members. If not, its ID may have been reused.
    bool has_group;
    /// Whether the command's own process still exists, even in another group. If not, its pid may have been reused.
    bool has_leader;
    bool has_found;
};

/// Whether a process outside the group was left behind by a command that was killed. A process that ignores HUP is
/// meant to survive (`nohup`), unless it has inherited that from `dlock`.
static bool is_orphan(int proc, const char *pid_text, const struct process_view *view, const char *marker) {
    return view->session == getsid(0) && !view->is_guard && dlock_environment_has(proc, pid_text, marker) &&
        (dlock_signal_was_ignored(SIGHUP) || dlock_signal_state_has(view->pid, SIGNALS_IGNORED, SIGHUP) != dlock_answer_yes);
}

static bool scan_process(int proc, const char *pid_text, void *context) {
    struct scan *scan = context;
    struct work_record *record = scan->work.record;
    pid_t group = scan->work.group.number;
    struct process_view view;
    if (dlock_view(proc, pid_text, &view) != LIVES || dlock_record_find(record, &view) != NULL) {
        return true;
    }
    bool is_member = (scan->has_group && view.group == group) || (scan->has_leader && view.pid == group);
    if (is_member) {
        add_member(proc, scan->work, &view);
        scan->has_found = true;
    } else if (dlock_record_has_living(proc, record, view.parent) ||
        (scan->marker != NULL && is_orphan(proc, pid_text, &view, scan->marker))) {
        dlock_record_add(record, &view);
        scan->has_found = true;
    }
    return true;
}

/// Passes over /proc once, and records the processes of the work. Returns whether there were new ones.
static bool scan_once(struct work work, const char *marker) {
    struct process_group group = work.group;
    struct scan scan = {
        .work = work,
        .marker = marker,
        .has_group = dlock_group_signal(group, 0) != ESRCH,
        .has_leader = group.leader >= 0 && dlock_process_signal(group.leader, group.number, 0) == 0,
    };
    dlock_each_number("/proc", scan_process, &scan);
    return scan.has_found;
}

void dlock_work_scan(struct work work) {
    // Repeat, since a pass misses a child that has a lower pid than its parent.
    for (int scans = 0; scans < most_scans && scan_once(work, NULL); scans++) {
    }
}

void dlock_work_scan_for_orphans(struct work work, const char *marker) {
    scan_once(work, marker);
    dlock_work_scan(work);
}

/// Whether a recorded process is alive and in the group.
static bool is_inside(int proc, struct work work, struct worker *worker, struct process_view *view) {
    return dlock_worker_lives(proc, worker, view) && view->group == work.group.number;
}

/// Whether a recorded process is alive and outside the group.
static bool is_outside(int proc, struct work work, struct worker *worker, struct process_view *view) {
    if (!dlock_worker_lives(proc, worker, view) || view->group == work.group.number) {
        return false;
    }
    if (view->is_guard) {
        atomic_store(&worker->is_guard, true);
        return true;
    }
    // A nested guard loses its name when it executes `dlock release`, and then does not count as work.
    return !atomic_load(&worker->is_guard);
}

/// Signals the recorded processes outside the group. Children come first, since the kernel may continue a stopped
/// process when its parent exits.
static void signal_outside(struct work work, int signal_number) {
    int proc = dlock_proc_open();
    for (uint32_t i = proc >= 0 ? dlock_record_count(work.record) : 0; i > 0; i--) {
        struct worker *worker = &work.record->workers[i - 1];
        struct process_view view;
        if (is_outside(proc, work, worker, &view)) {
            dlock_worker_signal(proc, worker, signal_number);
        }
    }
    if (proc >= 0) {
        close(proc);
    }
}

void dlock_work_signal_rest(struct work work, int signal_number) {
    dlock_group_signal(work.group, signal_number);
    int proc = dlock_proc_open();
    if (proc < 0) {
        return;
    }
    for (uint32_t i = 0; i < dlock_record_count(work.record); i++) {
        struct worker *worker = &work.record->workers[i];
        struct process_view view;
        if (!is_outside(proc, work, worker, &view) || dlock_record_has_living(proc, work.record, view.parent)) {
            continue;
        }
        if (signal_number == SIGTERM) {
            dlock_worker_ask(proc, worker);
        } else {
            dlock_worker_signal(proc, worker, signal_number);
        }
    }
    close(proc);
}

/// Asks the orphans that this process has claimed and stopped in ``dlock_work_ask_orphans``.
static void ask_stopped_orphans(int proc, struct work work) {
    pid_t self = getpid();
    for (uint32_t i = 0; i < dlock_record_count(work.record); i++) {
        struct worker *worker = &work.record->workers[i];
        if (atomic_load(&worker->asker) == self) {
            dlock_worker_ask(proc, worker);
        }
    }
}

bool dlock_work_ask_orphans(struct work work) {
    if (work.sharers != NULL) {
        dlock_held_work_ask_orphans(work.sharers, work.record);
        return true;
    }
    int proc = dlock_proc_open();
    if (proc < 0) {
        return false;
    }
    bool has_stopped = false;
    bool has_others = false;
    for (uint32_t i = 0; i < dlock_record_count(work.record); i++) {
        struct worker *worker = &work.record->workers[i];
        struct process_view view;
        int32_t asker = atomic_load(&worker->asker);
        if (asker != not_asked || !is_outside(proc, work, worker, &view) || view.is_guard) {
            continue;
        }
        if (dlock_record_has_living(proc, work.record, view.parent) || dlock_record_is_of_inner_dlock(proc, work.record, i)) {
            has_others = true;
        } else if (atomic_compare_exchange_strong(&worker->asker, &asker, getpid())) {
            // The exchange lets only one of `dlock` and the guard send TERM. The orphan is stopped first, so that the
            // scan below finds its children before it can exit.
            dlock_worker_signal(proc, worker, SIGSTOP);
            has_stopped = true;
        }
    }
    if (has_stopped) {
        dlock_work_scan(work);
        ask_stopped_orphans(proc, work);
    }
    close(proc);
    // After a stop, the scan may have recorded more processes.
    return has_others || has_stopped;
}

bool dlock_work_continue_paused(struct work work) {
    int proc = dlock_proc_open();
    if (proc < 0) {
        return false;
    }
    bool has_others = false;
    for (uint32_t i = dlock_record_count(work.record); i > 0; i--) {
        struct worker *worker = &work.record->workers[i - 1];
        struct process_view view;
        if (!atomic_load(&worker->was_paused) || !dlock_worker_lives(proc, worker, &view)) {
            continue;
        }
        if (view.is_stopped) {
            atomic_store(&worker->was_paused, false);
            dlock_worker_signal(proc, worker, SIGCONT);
        } else {
            has_others = true;
        }
    }
    close(proc);
    return has_others;
}

/// Flags the members that something else has stopped, for ``dlock_work_continue_paused``.
static void record_paused_members(int proc, struct work work) {
    for (uint32_t i = 0; i < dlock_record_count(work.record); i++) {
        struct worker *worker = &work.record->workers[i];
        struct process_view view;
        if (is_inside(proc, work, worker, &view) && view.is_stopped) {
            atomic_store(&worker->was_paused, true);
        }
    }
}

/// Stops the running members of the group that have no running parent in it. Returns whether there were any.
static bool stop_next_members(int proc, struct work work) {
    bool has_found = false;
    for (uint32_t i = 0; i < dlock_record_count(work.record); i++) {
        struct worker *worker = &work.record->workers[i];
        struct process_view view;
        if (!is_inside(proc, work, worker, &view) || view.is_stopped) {
            continue;
        }
        struct process_view parent;
        if (has_parent_in_group(proc, work, &view, &parent) && !parent.is_stopped) {
            continue;
        }
        if (dlock_worker_signal(proc, worker, SIGSTOP)) {
            has_found = true;
        }
    }
    return has_found;
}

/// Stops the group, and records the work. Parents are stopped first: runuser and su would stop themselves on seeing a
/// stopped child, possibly after the CONT. The children of a member that does not stop in time keep running.
static void stop_members(int proc, struct work work, int64_t kill_at) {
    scan_once(work, NULL);
    record_paused_members(proc, work);
    int64_t now = dlock_clock();
    // Leave at least three quarters of the time until KILL for the command's cleanup.
    int64_t share = kill_at > now ? (kill_at - now) / 4 : 0;
    int64_t limit = now + (share < longest_stop ? share : longest_stop);
    do {
        if (stop_next_members(proc, work)) {
            poll(NULL, 0, 1);
        } else if (!scan_once(work, NULL)) {
            return;
        }
    } while (dlock_clock() < limit);
    dlock_work_scan(work);
}

/// Continues the members of the group whose parent is a member too, children before their parents.
static void continue_children(int proc, struct work work) {
    for (uint32_t i = dlock_record_count(work.record); i > 0; i--) {
        struct worker *worker = &work.record->workers[i - 1];
        struct process_view view;
        struct process_view parent;
        if (is_inside(proc, work, worker, &view) && has_parent_in_group(proc, work, &view, &parent)) {
            dlock_worker_signal(proc, worker, SIGCONT);
        }
    }
}

void dlock_work_terminate(struct work work, int64_t kill_at) {
    if (work.sharers != NULL) {
        dlock_held_work_terminate(work.sharers, work.record);
        return;
    }
    // An earlier TERM has set this flag. Clear it, so that the guard does not continue the members stopped here.
    atomic_store(&work.record->is_ending, false);
    int proc = dlock_proc_open();
    if (proc >= 0) {
        stop_members(proc, work, kill_at);
    }
    dlock_group_signal(work.group, SIGTERM);
    if (proc >= 0) {
        continue_children(proc, work);
        close(proc);
    }
    dlock_group_signal(work.group, SIGCONT);
    atomic_store(&work.record->is_ending, true);
}

void dlock_work_kill(struct work work) {
    if (work.sharers != NULL) {
        dlock_held_work_kill(work.sharers, work.record);
        return;
    }
    dlock_group_signal(work.group, SIGSTOP);
    int scans = 0;
    do {
        signal_outside(work, SIGSTOP);
    } while (scan_once(work, NULL) && ++scans < most_scans);
    signal_outside(work, SIGKILL);
    dlock_group_signal(work.group, SIGKILL);
}

static bool have_ended_outside(struct work work) {
    int proc = dlock_proc_open();
    bool has_found = false;
    for (uint32_t i = 0; proc >= 0 && !has_found && i < dlock_record_count(work.record); i++) {
        struct process_view view;
        has_found = is_outside(proc, work, &work.record->workers[i], &view);
    }
    if (proc >= 0) {
        close(proc);
    }
    return !has_found;
}

/// Whether all processes of the work have ended. Also records new ones, and asks orphans to end.
static bool has_ended(struct work work) {
    if (work.sharers != NULL) {
        return dlock_held_work_has_ended(work.sharers, work.record);
    }
    if (dlock_record_count(work.record) > 0) {
        dlock_work_scan(work);
        dlock_work_ask_orphans(work);
        if (!have_ended_outside(work)) {
            return false;
        }
    }
    return dlock_group_has_ended(work.group);
}

void dlock_work_await_end(struct work work) {
    for (int attempt = 0;; attempt++) {
        int64_t start = dlock_clock();
        if (has_ended(work)) {
            return;
        }
        // A scan is slow on a machine with many processes. Pause at least as long as the scan took, and later ten times
        // as long, so that a long wait does not keep a processor busy.
        int scan_milliseconds = (int)((dlock_clock() - start) / 1000000) * (attempt < 100 ? 1 : 10);
        int pause = attempt < 100 ? 1 : attempt < 1000 ? 10 : 50;
        poll(NULL, 0, scan_milliseconds > pause ? scan_milliseconds : pause);
    }
}
