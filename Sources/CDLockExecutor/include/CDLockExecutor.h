#ifndef CDLOCKEXECUTOR_H
#define CDLOCKEXECUTOR_H

#include <stdint.h>

/// Replaces the global executor of the Swift runtime: tasks run on `dlock_executor_run`, and on threads that start on demand.
///
/// By default tasks run on the queues of libdispatch. Its event thread wakes once a second, and aborts the process if a task waits
/// while /proc cannot be read, or no descriptor is left to read it. Does nothing outside Linux.
///
/// Call it before the first task.
void dlock_executor_install(void);

/// Runs tasks on the calling thread until the process ends. Call it after `dlock_executor_install`.
void dlock_executor_run(void) __attribute__((noreturn));

/// Makes a timer that keeps counting while the machine is suspended.
///
/// @return its descriptor; -1 outside Linux, or if there is no descriptor left.
int dlock_timer_make(void);

/// Lets a timer expire once, after a time that is longer than zero. It replaces the time that was set before.
void dlock_timer_set(int timer, int64_t seconds, int64_t nanoseconds);

/// Blocks until a timer expires, or a signal is handled.
void dlock_timer_wait(int timer);

#endif
