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
#include "numbers.h"
#include "signal_state.h"
#include "view.h"

/// How often to look again while each look finds more: a command that forks faster than this is killed as far as it was seen.
enum { most_looks = 100 };

/// How long to wait for the members of the group to stop, in nanoseconds: one may be stuck in the kernel. It is less than the
/// delay after which the guard would send a second TERM.
static const int64_t longest_stop = 200 * 1000 * 1000;

enum { most_workers = sizeof ((struct work_record *)0)->workers / sizeof(struct worker) };

/// How many entries of the record there are.
static uint32_t count_of(struct work_record *record) {
    uint32_t count = atomic_load(&record->count);
    return count < most_workers ? count : most_workers;
}

/// The entry of a process; NULL if there is none.
static struct worker *find(struct work_record *record, const struct process_view *view) {
    for (uint32_t i = 0; i < count_of(record); i++) {
        struct worker *worker = &record->workers[i];
        if (atomic_load(&worker->number) == view->number && worker->start == view->start) {
            return worker;
        }
    }
    return NULL;
}

static void add(struct work_record *record, const struct process_view *view) {
    uint32_t place = count_of(record) < most_workers ? atomic_fetch_add(&record->count, 1) : most_workers;
    if (place < most_workers) {
        struct worker *worker = &record->workers[place];
        worker->start = view->start;
        worker->parent = view->parent;
        atomic_store(&worker->is_guard, view->is_guard);
        atomic_store(&worker->number, view->number);
    }
}

/// Looks at the process with this number.
static enum sight view_number(int proc, pid_t number, struct process_view *view) {
    return dlock_view(proc, dlock_digits(number).text, view);
}

/// Whether the parent of a process is in the group.
static bool has_parent_in_group(int proc, struct work work, const struct process_view *view, struct process_view *parent) {
    return view_number(proc, view->parent, parent) == LIVES && parent->group == work.group.number;
}

/// Adds a member of the group after its ancestors in the group, which can have higher numbers.
static void add_member(int proc, struct work work, const struct process_view *view) {
    struct process_view parent;
    if (has_parent_in_group(proc, work, view, &parent) && find(work.record, &parent) == NULL) {
        add_member(proc, work, &parent);
    }
    add(work.record, view);
}

/// Whether the parent of a process belongs to the command.
static bool has_parent_at_work(int proc, struct work_record *record, pid_t parent) {
    for (uint32_t i = 0; i < count_of(record); i++) {
        struct worker *worker = &record->workers[i];
        struct process_view view;
        if (atomic_load(&worker->number) == parent && view_number(proc, parent, &view) == LIVES &&
            view.start == worker->start) {
            return true;
        }
    }
    return false;
}

/// One look at all processes.
struct survey {
    struct work work;
    /// What the environment of an orphan has in it; NULL if none is looked for.
    const char *mark;
    bool has_group;
    bool has_leader;
    bool has_found;
};

/// Whether a process outside the group has been left behind by a command that was killed.
static bool is_orphan(int proc, const char *number, const struct process_view *view, const char *mark) {
    return view->session == getsid(0) && !view->is_guard && dlock_environment_has(proc, number, mark) &&
        (dlock_signal_was_ignored(SIGHUP) || dlock_signal_state_has(view->number, SIGNALS_IGNORED, SIGHUP) != dlock_answer_yes);
}

static bool survey_process(int proc, const char *number, void *context) {
    struct survey *survey = context;
    struct work_record *record = survey->work.record;
    pid_t group = survey->work.group.number;
    struct process_view view;
    if (dlock_view(proc, number, &view) != LIVES || find(record, &view) != NULL) {
        return true;
    }
    bool is_member = (survey->has_group && view.group == group) || (survey->has_leader && view.number == group);
    if (is_member) {
        add_member(proc, survey->work, &view);
        survey->has_found = true;
    } else if (has_parent_at_work(proc, record, view.parent) ||
        (survey->mark != NULL && is_orphan(proc, number, &view, survey->mark))) {
        add(record, &view);
        survey->has_found = true;
    }
    return true;
}

/// Adds the processes that are found now to the record. Returns whether there were new ones.
static bool find_more(struct work work, const char *mark) {
    struct process_group group = work.group;
    // Without members the number of the group may belong to a stranger by now, as may that of the leader.
    struct survey survey = {
        .work = work,
        .mark = mark,
        .has_group = dlock_group_signal(group, 0) != ESRCH,
        .has_leader = group.leader >= 0 && dlock_process_signal(group.leader, group.number, 0) == 0,
    };
    dlock_each_number("/proc", survey_process, &survey);
    return survey.has_found;
}

void dlock_work_look(struct work work) {
    // A child can have a lower number than its parent, and comes before it in the list then.
    for (int look = 0; look < most_looks && find_more(work, NULL); look++) {
    }
}

void dlock_work_look_for_orphans(struct work work, const char *mark) {
    find_more(work, mark);
    dlock_work_look(work);
}

/// Whether a process of the record lives.
static bool lives(int proc, struct worker *worker, struct process_view *view) {
    pid_t number = atomic_load(&worker->number);
    return number != 0 && view_number(proc, number, view) == LIVES && view->start == worker->start;
}

/// Whether a process of the record lives in the group.
static bool is_inside(int proc, struct work work, struct worker *worker, struct process_view *view) {
    return lives(proc, worker, view) && view->group == work.group.number;
}

/// Whether a process of the record lives outside the group.
static bool is_outside(int proc, struct work work, struct worker *worker, struct process_view *view) {
    if (!lives(proc, worker, view) || view->group == work.group.number) {
        return false;
    }
    if (view->is_guard) {
        atomic_store(&worker->is_guard, true);
        return true;
    }
    // A guard that has done its work executes another program, which gives the lock back.
    return !atomic_load(&worker->is_guard);
}

/// Sends a signal to a process of the record, and never to another one that has got its number. Returns whether it was sent.
static bool send_to(int proc, struct worker *worker, int signal_number) {
    pid_t number = atomic_load(&worker->number);
    int descriptor = dlock_process_open(number);
    // Looked at once more, now that the descriptor names the process that has the number.
    struct process_view view;
    bool was_sent = false;
    if (lives(proc, worker, &view) && !view.is_guard) {
        was_sent = dlock_process_signal(descriptor, number, signal_number) == 0;
    }
    if (descriptor >= 0) {
        close(descriptor);
    }
    return was_sent;
}

static int open_proc(void) {
    return open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/// Sends a signal to all outside the group; to children before their parents, since the kernel continues a stopped process whose
/// parent ends.
static void signal_outside(struct work work, int signal_number) {
    int proc = open_proc();
    for (uint32_t i = proc >= 0 ? count_of(work.record) : 0; i > 0; i--) {
        struct worker *worker = &work.record->workers[i - 1];
        struct process_view view;
        if (is_outside(proc, work, worker, &view)) {
            send_to(proc, worker, signal_number);
        }
    }
    if (proc >= 0) {
        close(proc);
    }
}

/// Asks a single process to end, and continues it.
static void ask(int proc, struct worker *worker) {
    send_to(proc, worker, SIGTERM);
    atomic_store(&worker->asker, was_asked);
    send_to(proc, worker, SIGCONT);
}

void dlock_work_signal_rest(struct work work, int signal_number) {
    dlock_group_signal(work.group, signal_number);
    int proc = open_proc();
    if (proc < 0) {
        return;
    }
    for (uint32_t i = 0; i < count_of(work.record); i++) {
        struct worker *worker = &work.record->workers[i];
        struct process_view view;
        if (!is_outside(proc, work, worker, &view) || has_parent_at_work(proc, work.record, view.parent)) {
            continue;
        }
        if (signal_number == SIGTERM) {
            ask(proc, worker);
        } else {
            send_to(proc, worker, signal_number);
        }
    }
    close(proc);
}

/// Whether a process has started a guard that still lives.
static bool has_guard(int proc, struct work_record *record, pid_t number) {
    for (uint32_t i = 0; i < count_of(record); i++) {
        struct worker *worker = &record->workers[i];
        struct process_view view;
        if (atomic_load(&worker->is_guard) && worker->parent == number && lives(proc, worker, &view)) {
            return true;
        }
    }
    return false;
}

/// Whether an entry descends from an inner `dlock` that still guards its command. Its ancestors come before it in the record.
static bool belongs_to_inner_dlock(int proc, struct work_record *record, uint32_t index) {
    pid_t ancestor = record->workers[index].parent;
    for (uint32_t i = index; i > 0; i--) {
        struct worker *worker = &record->workers[i - 1];
        if (atomic_load(&worker->number) != ancestor) {
            continue;
        }
        if (has_guard(proc, record, ancestor)) {
            return true;
        }
        ancestor = worker->parent;
    }
    return false;
}

/// Asks the orphans that this process has stopped.
static void ask_stopped_orphans(int proc, struct work work) {
    pid_t self = getpid();
    for (uint32_t i = 0; i < count_of(work.record); i++) {
        struct worker *worker = &work.record->workers[i];
        if (atomic_load(&worker->asker) == self) {
            ask(proc, worker);
        }
    }
}

bool dlock_work_ask_orphans(struct work work) {
    int proc = open_proc();
    if (proc < 0) {
        return false;
    }
    bool has_stopped = false;
    bool has_others = false;
    for (uint32_t i = 0; i < count_of(work.record); i++) {
        struct worker *worker = &work.record->workers[i];
        struct process_view view;
        int32_t asker = atomic_load(&worker->asker);
        if (asker != not_asked || !is_outside(proc, work, worker, &view) || view.is_guard) {
            continue;
        }
        if (has_parent_at_work(proc, work.record, view.parent) || belongs_to_inner_dlock(proc, work.record, i)) {
            has_others = true;
        } else if (atomic_compare_exchange_strong(&worker->asker, &asker, getpid())) {
            // Stopped and looked at before it may end, as in ``dlock_work_terminate``.
            send_to(proc, worker, SIGSTOP);
            has_stopped = true;
        }
    }
    if (has_stopped) {
        dlock_work_look(work);
        ask_stopped_orphans(proc, work);
    }
    close(proc);
    // The look may have found more.
    return has_others || has_stopped;
}

bool dlock_work_continue_paused(struct work work) {
    int proc = open_proc();
    if (proc < 0) {
        return false;
    }
    bool has_others = false;
    for (uint32_t i = count_of(work.record); i > 0; i--) {
        struct worker *worker = &work.record->workers[i - 1];
        struct process_view view;
        if (!atomic_load(&worker->was_paused) || !lives(proc, worker, &view)) {
            continue;
        }
        if (view.is_stopped) {
            atomic_store(&worker->was_paused, false);
            send_to(proc, worker, SIGCONT);
        } else {
            has_others = true;
        }
    }
    close(proc);
    return has_others;
}

static void note_paused_members(int proc, struct work work) {
    for (uint32_t i = 0; i < count_of(work.record); i++) {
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
    for (uint32_t i = 0; i < count_of(work.record); i++) {
        struct worker *worker = &work.record->workers[i];
        struct process_view view;
        if (!is_inside(proc, work, worker, &view) || view.is_stopped) {
            continue;
        }
        struct process_view parent;
        if (has_parent_in_group(proc, work, &view, &parent) && !parent.is_stopped) {
            continue;
        }
        if (send_to(proc, worker, SIGSTOP)) {
            has_found = true;
        }
    }
    return has_found;
}

/// Stops the group, parents before their children, and finds out who belongs to the command. The children of a member that does
/// not stop in time keep running.
static void stop_members(int proc, struct work work, int64_t kill_at) {
    find_more(work, NULL);
    note_paused_members(proc, work);
    int64_t now = dlock_clock();
    // Most of the time that is left is for the cleanup.
    int64_t share = kill_at > now ? (kill_at - now) / 4 : 0;
    int64_t limit = now + (share < longest_stop ? share : longest_stop);
    do {
        if (stop_next_members(proc, work)) {
            poll(NULL, 0, 1);
        } else if (!find_more(work, NULL)) {
            return;
        }
    } while (dlock_clock() < limit);
    dlock_work_look(work);
}

/// Continues the members of the group whose parent is a member too, children before their parents.
static void continue_children(int proc, struct work work) {
    for (uint32_t i = count_of(work.record); i > 0; i--) {
        struct worker *worker = &work.record->workers[i - 1];
        struct process_view view;
        struct process_view parent;
        if (is_inside(proc, work, worker, &view) && has_parent_in_group(proc, work, &view, &parent)) {
            send_to(proc, worker, SIGCONT);
        }
    }
}

void dlock_work_terminate(struct work work, int64_t kill_at) {
    // After an earlier TERM, the guard must not continue the members that are stopped here.
    atomic_store(&work.record->is_ending, false);
    int proc = open_proc();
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
    dlock_group_signal(work.group, SIGSTOP);
    int look = 0;
    do {
        signal_outside(work, SIGSTOP);
    } while (find_more(work, NULL) && ++look < most_looks);
    signal_outside(work, SIGKILL);
    dlock_group_signal(work.group, SIGKILL);
}

static bool have_ended_outside(struct work work) {
    int proc = open_proc();
    bool has_found = false;
    for (uint32_t i = 0; proc >= 0 && !has_found && i < count_of(work.record); i++) {
        struct process_view view;
        has_found = is_outside(proc, work, &work.record->workers[i], &view);
    }
    if (proc >= 0) {
        close(proc);
    }
    return !has_found;
}

static bool has_ended(struct work work) {
    if (count_of(work.record) > 0) {
        dlock_work_look(work);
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
        int look = (int)((dlock_clock() - start) / 1000000) * (attempt < 100 ? 1 : 10);
        int pause = attempt < 100 ? 1 : attempt < 1000 ? 10 : 50;
        poll(NULL, 0, look > pause ? look : pause);
    }
}
