#ifndef CDLOCKTHREADS_H
#define CDLOCKTHREADS_H

#include <stdbool.h>
#include <stdint.h>

// Threads and alarms for the library's background work, such as its timers. The library runs inside other programs, so
// its threads must not take their signals. Alarms count the time for which the machine is suspended, since leases run
// out during that time too.

/// Starts a detached thread that blocks all signals but those of a crash, so that signals go to the program's own
/// threads.
///
/// @return 0, or an `errno` value.
int dlock_thread_create(void *(*body)(void *), void *context);

/// Names the calling thread, with at most 15 bytes.
void dlock_thread_set_name(const char *name);

/// Nanoseconds on the clock behind Swift's `ContinuousClock`, which keeps counting while the machine is suspended.
int64_t dlock_continuous_time(void);

/// Whether a file has a POSIX ACL, or that is not known. Its mode then shows the ACL's mask in place of the group's rights.
bool dlock_has_acl(const char *path);

/// A one-shot alarm. One thread waits for it, and any thread may set it.
typedef uintptr_t dlock_alarm;

/// Makes an alarm that is not set.
///
/// @param prefers_timerfd Without a timerfd the alarm uses a condition variable. It is then up to a second late after the
///                        machine has been suspended.
/// @return 0 if there is no memory.
dlock_alarm dlock_alarm_make(bool prefers_timerfd);

/// Frees an alarm that no thread uses.
void dlock_alarm_free(dlock_alarm alarm);

/// Sets an alarm to a `dlock_continuous_time`, which may have passed. Replaces the time that was set before.
void dlock_alarm_set(dlock_alarm alarm, int64_t time);

/// Blocks until an alarm is due, and clears it. May return early, so the caller has to check the time.
void dlock_alarm_wait(dlock_alarm alarm);

#endif
