#ifndef DLOCK_RECORD_H
#define DLOCK_RECORD_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "view.h"

// The processes that have to end with a lock. All functions are async-signal-safe; `proc` is a descriptor of /proc.

/// How often to look again while each look finds more: a command that forks faster than this is killed as far as it was seen.
enum { most_scans = 100 };

enum { not_asked = 0, was_asked = -1 };

/// A process that belongs to the command.
struct worker {
    /// 0 until the rest is known.
    _Atomic int32_t pid;
    atomic_bool is_guard;
    /// Whether it was paused when the group was asked to end, and has not stopped again since.
    atomic_bool was_paused;
    /// Only of a hold: whether it gets no TERM, as loggers.h explains.
    atomic_bool is_logger;
    /// Its parent when it was found.
    int32_t parent;
    /// Whether it has been asked to end by itself, and not only as a member of the group: `not_asked`, `was_asked`, or the number of
    /// the process that is about to ask it, `dlock` or the guard.
    _Atomic int32_t asker;
    /// Tells it from a later process with the same number.
    uint64_t start;
};

/// The processes that have been found so far. `dlock` and the guard share the record, and may write to it at the same time; it only
/// grows. A process for which there is no room counts as having left. Members of the group come before their children.
struct work_record {
    /// Whether ``dlock_work_terminate`` has asked the group to end.
    atomic_bool is_ending;
    /// Whether the time to clean up is limited although the command still runs.
    atomic_bool expects_kill;
    /// Only of a hold: whether its work has been found, to be ended.
    atomic_bool is_lost;
    /// Only of a hold: whether its work has been killed.
    atomic_bool was_killed;
    _Atomic uint32_t count;
    struct worker workers[8192];
};

/// How many entries of the record there are.
uint32_t dlock_record_count(struct work_record *record);

/// The entry of a process; NULL if there is none.
struct worker *dlock_record_find(struct work_record *record, const struct process_view *view);

void dlock_record_add(struct work_record *record, const struct process_view *view);

/// Whether the process with this number lives, and is in the record.
bool dlock_record_has_living(int proc, struct work_record *record, pid_t pid);

/// Whether a process of the record lives.
bool dlock_worker_lives(int proc, struct worker *worker, struct process_view *view);

/// Sends a signal to a process of the record, and never to another one that has got its number. Returns whether it was sent.
bool dlock_worker_signal(int proc, struct worker *worker, int signal_number);

/// Asks a single process to end, and continues it.
void dlock_worker_ask(int proc, struct worker *worker);

/// Whether an entry descends from an inner `dlock` that still guards its command. Its ancestors come before it in the record.
bool dlock_record_is_of_inner_dlock(int proc, struct work_record *record, uint32_t index);

#endif
