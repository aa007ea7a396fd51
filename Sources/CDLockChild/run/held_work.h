#ifndef DLOCK_HELD_WORK_H
#define DLOCK_HELD_WORK_H

#include <stdbool.h>

#include "record.h"
#include "sharers.h"

// Ends the work under `dlock hold`: the script and the other processes that sharers.h finds. The keeper runs this code
// when the lock is lost, and its guard does if the keeper is killed or stopped. work.h has the same for a command.
//
// This work has no process group of its own, so each process gets its own signal. The script is never stopped: its
// parent, a shell or `su`, would take that for Ctrl-Z. All functions are async-signal-safe.

/// Records the loss, and sends TERM to the work, unless the loss was recorded before. Spares loggers (loggers.h), and
/// leaves the command of a nested `dlock` to that `dlock`. A shell that disregards TERM gets another signal
/// (shell_signal.h).
void dlock_held_work_terminate(const struct sharers *sharers, struct work_record *record);

/// Sends TERM to the processes that have started after the first TERM, and have lost their parent.
void dlock_held_work_ask_orphans(const struct sharers *sharers, struct work_record *record);

/// Records the loss, and kills the work.
void dlock_held_work_kill(const struct sharers *sharers, struct work_record *record);

/// Whether all of the work has ended. Without a loss, that is when the script's descriptor has been closed or released.
/// After a loss, newly found processes get the signal that they have missed.
bool dlock_held_work_has_ended(const struct sharers *sharers, struct work_record *record);

#endif
