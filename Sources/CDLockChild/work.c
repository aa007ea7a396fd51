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

/// How long to wait for the members of the group to stop, in nanoseconds: one may be stuck in the kernel. It is less than the
/// delay after which the guard would send a second TERM.
static const int64_t longest_stop = 200 * 1000 * 1000;

/// Whether the parent of a process is in the group.
static bool has_parent_in_group(int proc, struct work work, const struct process_view *view, struct process_view *parent) {
    return dlock_view_pid(proc, view->parent, parent) == LIVES && parent->group == work.group.number;
}

/// Adds a member of the group after its ancestors in the group, which can have higher numbers.
static void add_member(int proc, struct work work, const struct process_view *view) {
    struct process_view parent;
    if (has_parent_in_group(proc, work, view, &parent) && dlock_record_find(work.record, &parent) == NULL) {
        add_member(proc, work, &parent);
    }
    dlock_record_add(work.record, view);
}

/// One look at all processes.
struct scan {
    struct work work;
    /// What the environment of an orphan has in it; NULL if none is looked for.
    const char *marker;
    bool has_group;
    bool has_leader;
    bool has_found;
};

/// Whether a process outside the group has been left behind by a command that was killed.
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

/// Adds the processes that are found now to the record. Returns whether there were new ones.
static bool scan_once(struct work work, const char *marker) {
    struct process_group group = work.group;
    // Without members the number of the group may belong to a stranger by now, as may that of the leader.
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
    // A child can have a lower number than its parent, and comes before it in the list then.
    for (int scans = 0; scans < most_scans && scan_once(work, NULL); scans++) {
    }
}

void dlock_work_scan_for_orphans(struct work work, const char *marker) {
    scan_once(work, marker);
    dlock_work_scan(work);
}

/// Whether a process of the record lives in the group.
static bool is_inside(int proc, struct work work, struct worker *worker, struct process_view *view) {
    return dlock_worker_lives(proc, worker, view) && view->group == work.group.number;
}

/// Whether a process of the record lives outside the group.
static bool is_outside(int proc, struct work work, struct worker *worker, struct process_view *view) {
    if (!dlock_worker_lives(proc, worker, view) || view->group == work.group.number) {
        return false;
    }
    if (view->is_guard) {
        atomic_store(&worker->is_guard, true);
        return true;
    }
    // A guard that has done its work executes another program, which gives the lock back.
    return !atomic_load(&worker->is_guard);
}

/// Sends a signal to all outside the group; to children before their parents, since the kernel continues a stopped process whose
/// parent ends.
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

/// Asks the orphans that this process has stopped.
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
            // Stopped and looked at before it may end, as in ``dlock_work_terminate``.
            dlock_worker_signal(proc, worker, SIGSTOP);
            has_stopped = true;
        }
    }
    if (has_stopped) {
        dlock_work_scan(work);
        ask_stopped_orphans(proc, work);
    }
    close(proc);
    // The look may have found more.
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

/// Stops the group, parents before their children, and finds out who belongs to the command. The children of a member that does
/// not stop in time keep running.
static void stop_members(int proc, struct work work, int64_t kill_at) {
    scan_once(work, NULL);
    record_paused_members(proc, work);
    int64_t now = dlock_clock();
    // Most of the time that is left is for the cleanup.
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
    // After an earlier TERM, the guard must not continue the members that are stopped here.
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
        // A look takes the longer the more processes the machine has: what lasts must not keep a processor busy.
        int scan_milliseconds = (int)((dlock_clock() - start) / 1000000) * (attempt < 100 ? 1 : 10);
        int pause = attempt < 100 ? 1 : attempt < 1000 ? 10 : 50;
        poll(NULL, 0, scan_milliseconds > pause ? scan_milliseconds : pause);
    }
}
