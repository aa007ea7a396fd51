#ifndef CDLOCKEXECUTOR_H
#define CDLOCKEXECUTOR_H

// A thread pool that runs the Swift tasks of `dlock` on Linux, in place of libdispatch. libdispatch has an event thread
// that wakes once a second. That thread aborts the process if a task waits while /proc cannot be read, or while no
// descriptor is left to read it, and a process that holds a lock must not die of that.

/// Replaces the global executor of the Swift runtime: tasks run on the thread that calls `dlock_executor_run`, and on
/// threads that start on demand. Does nothing outside Linux.
///
/// Call it before the first task.
void dlock_executor_install(void);

/// Limits the threads that run tasks. By default there can be one for each processor, and at least two. Call it before
/// the first task.
void dlock_executor_limit_threads(long limit);

/// Runs tasks on the calling thread until the process ends. Call it after `dlock_executor_install`.
///
/// Outside Linux, the calling thread only runs signal handlers, with all signals unblocked.
void dlock_executor_run(void) __attribute__((noreturn));

#endif
