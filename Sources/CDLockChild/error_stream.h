#ifndef DLOCK_ERROR_STREAM_H
#define DLOCK_ERROR_STREAM_H

#include <sys/types.h>

// The standard error of a keeper. A pipe must not stay open: its reader may have the hold's descriptor, and wait for the end of the
// pipe, as in `$(dlock hold … 2>&1)`. So only a reference is kept, which does not count as a writer.

/// Remembers standard error. Replaces it with `null` if it must not stay open.
void dlock_error_stream_park(pid_t script, int null);

/// The descriptor that has to stay open for the functions below; -1 if there is none.
int dlock_error_stream_descriptor(void);

/// Makes it standard error again.
void dlock_error_stream_restore(void);

/// Writes a short text, unless that would block. Async-signal-safe.
void dlock_error_stream_write(const char *text);

#endif
