#ifndef DLOCK_LOGGERS_H
#define DLOCK_LOGGERS_H

#include "record.h"
#include "sharers.h"

// A logger reads the standard error of a hold's script, as after `exec > >(tee log) 2>&1`. If TERM ended it, the script's cleanup would
// die of SIGPIPE. So it gets no TERM: it ends with its input, or is killed with the rest of the work.
//
// A reader of standard output alone is no logger. It may consume the script's data, and must not take the loss for their end.

/// Keeps TERM from the loggers in the record, and from their descendants. Call it while the script lives. Async-signal-safe.
void dlock_loggers_spare(const struct sharers *sharers, struct work_record *record);

#endif
