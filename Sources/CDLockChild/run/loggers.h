#ifndef DLOCK_LOGGERS_H
#define DLOCK_LOGGERS_H

#include "record.h"
#include "sharers.h"

// A "logger" reads the standard error of a script under `dlock hold`, as after `exec > >(tee log) 2>&1`. When the lock
// is lost, the keeper or its guard sends TERM to the script's processes. If that ended the logger, the script's cleanup
// would die of SIGPIPE. So a logger gets no TERM: it exits at the end of its input, or gets KILL with the rest.
//
// A reader of standard output alone is no logger. Such a reader may consume the script's data, and must not mistake the
// loss for the regular end of that data.

/// Sets `is_logger` for the loggers in the record, and for their descendants. Call it before the script gets TERM,
/// since it reads the script's descriptors. Async-signal-safe.
void dlock_loggers_spare(const struct sharers *sharers, struct work_record *record);

#endif
