#ifndef DLOCK_HELD_WORK_H
#define DLOCK_HELD_WORK_H

#include <stdbool.h>

#include "record.h"
#include "sharers.h"

// How the work under `dlock hold` is ended; work.h has the same for a command. It has no process group of its own, so each process
// gets its own signal. The script is never stopped: its parent, a shell or `su`, would take that for Ctrl-Z.
//
// All functions are async-signal-safe.

/// Asks all of it to end, unless that has been done. The command of an inner `dlock` is left to that `dlock`.
void dlock_held_work_terminate(const struct sharers *sharers, struct work_record *record);

/// Asks those to end that were started since, and have lost their parent.
void dlock_held_work_ask_orphans(const struct sharers *sharers, struct work_record *record);

void dlock_held_work_kill(const struct sharers *sharers, struct work_record *record);

/// Whether all of it has ended. Processes that are found only now get the signal that they have missed.
bool dlock_held_work_has_ended(const struct sharers *sharers, struct work_record *record);

#endif
