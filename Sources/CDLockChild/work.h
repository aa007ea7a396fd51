#ifndef DLOCK_WORK_H
#define DLOCK_WORK_H

#include <stdbool.h>
#include <stdint.h>

#include "group.h"
#include "record.h"
#include "sharers.h"

// What belongs to a command when it has to be ended, be it by `dlock` or by the guard, is decided here and nowhere else:
//
// * its process group;
// * every process that descends from it or from a member of that group at the moment when the ending begins, or is started by
//   one of these afterwards, also in a process group or session of its own (timeout, setsid -w, set -m);
// * if the command has been killed before that moment: the orphans that it has left in the session of `dlock`.
//
// Any other process whose parent had ended before that moment has left, unless it is in the group: a daemon, or what `nohup … &` has
// left behind. So have those that cannot be seen, since /proc is missing or hides them.
//
// The guards of inner `dlock`s belong to it, too, but get no signal: they end the inner command and give its lock back, and are
// waited for.

/// The processes of a command.
struct work {
    struct process_group group;
    struct work_record *record;
    /// Of a hold, which has these in place of a group; NULL for a command. held_work.h says how they are ended.
    const struct sharers *sharers;
};

/// Finds out who belongs to the command now, and remembers it: afterwards a process may have lost its parent, and be found no
/// more. To be called before a signal after which the command may end. Async-signal-safe.
void dlock_work_scan(struct work work);

/// Finds the orphans of a command that another process, or the terminal, has killed: those of the session of this process that have
/// the environment of the command. Not those that ignore `SIGHUP`, as `nohup` has them do, unless this process was started so, too.
///
/// @param mark a text that is in the environment of the command, and of no process but its descendants.
void dlock_work_scan_for_orphans(struct work work, const char *marker);

/// Asks the group to end, and continues it. It is stopped first, so that no process can start another one, and end, between the look
/// and the signal. Async-signal-safe.
///
/// No member sees its child stopped: runuser and su would then stop themselves, possibly after the group has been continued.
///
/// @param kill_at when the command is killed, on ``dlock_clock``; `INT64_MAX` if never. It limits the wait for members to stop.
void dlock_work_terminate(struct work work, int64_t kill_at);

/// Asks the known processes outside the group that have lost their parent to end, each of them once. Those of an inner `dlock` are
/// left to it: a second TERM means "at once" to many programs. Async-signal-safe.
///
/// @return whether others may still lose their parent.
bool dlock_work_ask_orphans(struct work work);

/// Continues the members that ``dlock_work_terminate`` has found paused and that have stopped again, each of them once. runuser
/// and su do that if they were paused together with their child. Async-signal-safe.
///
/// @return whether others may still stop again.
bool dlock_work_continue_paused(struct work work);

/// Sends a signal to the processes that are left of a command that has ended: to its group, and to those outside of it whose parent,
/// which would have passed the signal on, has ended. Async-signal-safe.
void dlock_work_signal_rest(struct work work, int signal_number);

/// Kills all of them, and stops them first for the same reason. Async-signal-safe.
void dlock_work_kill(struct work work);

/// Waits until all of them have ended, however long that takes: a process may be stuck in the kernel, or belong to another user and
/// not be ours to kill. Asks the processes outside the group that have lost their parent to end. Async-signal-safe.
void dlock_work_await_end(struct work work);

#endif
