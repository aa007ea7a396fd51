#ifndef CDLOCKEXECUTOR_H
#define CDLOCKEXECUTOR_H

/// Replaces the global executor of the Swift runtime: tasks run on `dlock_executor_run`, and on threads that start on demand.
///
/// By default tasks run on the queues of libdispatch. Its event thread wakes once a second, and aborts the process if a task waits
/// while /proc cannot be read, or no descriptor is left to read it. Does nothing outside Linux.
///
/// Call it before the first task.
void dlock_executor_install(void);

/// Limits the threads that run tasks; by default there can be one for each processor. Call it before the first task.
void dlock_executor_limit_threads(long limit);

/// Runs tasks on the calling thread until the process ends. Call it after `dlock_executor_install`.
void dlock_executor_run(void) __attribute__((noreturn));

#endif
