#ifndef DLOCK_ERROR_STREAM_H
#define DLOCK_ERROR_STREAM_H

#include <stdbool.h>
#include <sys/types.h>

// The standard error of the keeper of `dlock hold`, and of its guard, which both stay in the background. A reader of
// that stream may wait for end of file while it has the hold's descriptor, as in `$(dlock hold … 2>&1)`. An open stream
// would then deadlock the two.
//
// So a pipe or terminal is "parked": kept only as an `O_PATH` reference, which does not count as a writer, and opened
// for each message. A stream that cannot be reopened, such as a socket, stays open at most until the script has exited.
// CDLockHold.h declares the functions that Swift calls.

/// Parks standard error, and replaces descriptor 2 with `null`, a descriptor of /dev/null. Call it after leaving the
/// script's session.
void dlock_error_stream_park(pid_t script, int null);

/// The descriptor that has to stay open for the functions below; -1 if there is none.
int dlock_error_stream_descriptor(void);

/// Writes a short text, unless that would block. Only for a parked stream. Async-signal-safe.
void dlock_error_stream_write(const char *text);

#endif
