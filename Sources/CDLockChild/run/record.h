#ifndef DLOCK_RECORD_H
#define DLOCK_RECORD_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "view.h"

// The record lists the processes that have to end before a lock is released: the "work". It lies in memory that `dlock`
// (or the keeper of `dlock hold`) shares with its guard, so the guard can take over at any moment. An entry has a pid
// and a start time, so that no signal hits a reused pid.
//
// To "ask" a process is to send it TERM and then CONT. All functions are async-signal-safe; `proc` is a descriptor of
// /proc.

/// Limits the scans of /proc that are repeated while each finds new processes. Of a command that forks faster, only the
/// processes seen so far are killed.
enum { most_scans = 100 };

/// The values of a worker's `asker` that are not pids.
enum { not_asked = 0, was_asked = -1 };

/// One process of the work.
struct worker {
    /// Written last, so 0 means that the entry is not complete yet.
    _Atomic int32_t pid;
    /// Whether the process is or was the guard of a nested `dlock`. A guard loses its name when it calls `exec`.
    atomic_bool is_guard;
    /// Whether the process was already stopped before the group got TERM, and has not stopped again since.
    atomic_bool was_paused;
    /// Holds only: whether the process reads the script's standard error, and so gets no TERM (loggers.h).
    atomic_bool is_logger;
    /// The pid of the parent at the time when the process was found.
    int32_t parent;
    /// Whether the process has got a TERM of its own, apart from that to its group: `not_asked`, `was_asked`, or the
    /// pid of the process that is about to send one (`dlock` or the guard).
    _Atomic int32_t asker;
    /// The start time, which distinguishes the process from a later one with the same pid.
    uint64_t start;
};

/// The processes found so far. `dlock` and the guard may append at the same time, and entries are never removed. A
/// process that does not fit is treated as if it had left the work. Members of the command's process group come before
/// their children.
struct work_record {
    /// Whether ``dlock_work_terminate`` has asked the group to end.
    atomic_bool is_ending;
    /// Whether a KILL will follow the TERM even if the command itself still runs.
    atomic_bool expects_kill;
    /// Holds only: whether the lock is lost, and the work has been recorded in order to end it.
    atomic_bool is_lost;
    /// Holds only: whether the work has got KILL.
    atomic_bool was_killed;
    _Atomic uint32_t count;
    struct worker workers[8192];
};

/// The number of entries. Use this and not `count`, which concurrent appends can raise beyond the capacity.
uint32_t dlock_record_count(struct work_record *record);

/// The entry of a process; NULL if there is none.
struct worker *dlock_record_find(struct work_record *record, const struct process_view *view);

/// Appends a process, without a check for duplicates. Does nothing if the record is full.
void dlock_record_add(struct work_record *record, const struct process_view *view);

/// Whether the process that currently has this pid is alive and in the record.
bool dlock_record_has_living(int proc, struct work_record *record, pid_t pid);

/// Whether the process of an entry is alive. If so, `view` has its current state.
bool dlock_worker_lives(int proc, struct worker *worker, struct process_view *view);

/// Sends a signal to the process of an entry, unless that is a guard or the pid has been reused. Returns whether the
/// signal was sent.
bool dlock_worker_signal(int proc, struct worker *worker, int signal_number);

/// Sends TERM and then CONT to one process, since a stopped process could not handle the TERM.
void dlock_worker_ask(int proc, struct worker *worker);

/// Whether an entry descends from a nested `dlock` whose guard is alive. Relies on ancestors coming first in the
/// record.
bool dlock_record_is_of_inner_dlock(int proc, struct work_record *record, uint32_t index);

#endif
