#ifndef DLOCK_WORK_H
#define DLOCK_WORK_H

#include <stdbool.h>
#include <stdint.h>

#include "group.h"
#include "record.h"
#include "sharers.h"

// Finds and ends the processes of a command, its "work". Both `dlock` and its guard use these functions, so they agree
// on what the work is:
//
// * the command's process group;
// * every process that descends from the command or from a member of that group when the ending begins, and every
//   process that these start later, even in a group or session of its own (timeout, setsid -w, set -m);
// * if the command was killed before the ending began: the orphans that it has left in the session of `dlock`.
//
// Any other process outside the group whose parent had exited before is not work: a daemon, or what `nohup … &` has
// left behind. Nor is a process outside the group that cannot be seen, because /proc is missing or hides it.
//
// The guards of nested `dlock`s are waited for, but get no signal: they have to end the inner command and release its
// lock. To "ask" a process is to send it TERM and then CONT.

/// The processes of a command, or of a script under `dlock hold`.
struct work {
    struct process_group group;
    struct work_record *record;
    /// Set for `dlock hold`, whose work has no process group (see held_work.h); NULL for a command.
    const struct sharers *sharers;
};

/// Scans /proc, and records the current processes of the command. Call it before a signal that may end the command: a
/// process that has lost its parent cannot be traced to the command. Async-signal-safe.
void dlock_work_scan(struct work work);

/// Records the orphans of a command that another process, or the terminal, has killed: the processes in the caller's
/// session that have the command's environment. Skips those that ignore `SIGHUP`, as under `nohup`, unless `dlock`
/// itself was started with `SIGHUP` ignored.
///
/// @param marker a text that is in the environment of the command and its descendants, and of no other process.
void dlock_work_scan_for_orphans(struct work work, const char *marker);

/// Stops the group, scans, sends TERM, and continues the group. Without the stop, a member could start a child in
/// another group and exit between the scan and the signal. Async-signal-safe.
///
/// No member may see its child stopped: runuser and su would then stop themselves, possibly after the group has been
/// continued. So parents are stopped before their children, and continued after them.
///
/// @param kill_at when the command will be killed, on ``dlock_clock``; `INT64_MAX` if never. Limits the wait for
///     members to stop.
void dlock_work_terminate(struct work work, int64_t kill_at);

/// Asks each recorded process outside the group that has lost its parent to end, once. The processes of a nested
/// `dlock` are left to that `dlock`, since many programs take a second TERM as an order to skip their cleanup.
/// Async-signal-safe.
///
/// @return whether other processes may still lose their parent, so that the call has to be repeated.
bool dlock_work_ask_orphans(struct work work);

/// Continues each member that was already stopped before ``dlock_work_terminate`` and has stopped again since, once.
/// runuser and su stop again if they were paused together with their child. Async-signal-safe.
///
/// @return whether other members may still stop again, so that the call has to be repeated.
bool dlock_work_continue_paused(struct work work);

/// Sends a signal to what is left of a command that has exited: to its group, and to the processes outside the group
/// that have no parent left to pass the signal on. Async-signal-safe.
void dlock_work_signal_rest(struct work work, int signal_number);

/// Kills all processes of the work. Stops them first, so that none can fork between the scan and the signal.
/// Async-signal-safe.
void dlock_work_kill(struct work work);

/// Waits until all processes of the work have ended, without a timeout: a process may be stuck in the kernel, or belong
/// to another user and be impossible to kill. Meanwhile asks the orphans outside the group to end. Async-signal-safe.
void dlock_work_await_end(struct work work);

#endif
