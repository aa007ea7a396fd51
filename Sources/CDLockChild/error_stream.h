#ifndef DLOCK_ERROR_STREAM_H
#define DLOCK_ERROR_STREAM_H

#include <stdbool.h>
#include <sys/types.h>

// The standard error of a keeper and its guard. Its reader may wait for its end, and may have the hold's descriptor meanwhile, as in
// `$(dlock hold … 2>&1)`. So a pipe or terminal is kept only as a reference, which does not count as a writer, and is opened for each
// message. A stream that cannot be opened again, such as a socket, stays open until the script has exited.
//
// CDLockHold.h declares `dlock_error_stream_open`.

/// Remembers standard error, and replaces it with `null`. Call it after leaving the script's session.
void dlock_error_stream_park(pid_t script, int null);

/// The descriptor that has to stay open for the functions below; -1 if there is none.
int dlock_error_stream_descriptor(void);

/// Whether a reader would wait for this process.
bool dlock_error_stream_keeps_reader_waiting(void);

/// Closes a stream that keeps its reader waiting. Later messages are dropped. Async-signal-safe.
void dlock_error_stream_drop(void);

/// Writes a short text, unless that would block. Async-signal-safe.
void dlock_error_stream_write(const char *text);

#endif
