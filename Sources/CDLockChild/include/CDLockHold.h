#ifndef CDLOCKHOLD_H
#define CDLOCKHOLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

// `dlock hold` is two processes. The script waits for the front. Its child, the keeper, acquires the lock and stays behind.

// MARK: The front

/// Forks, and returns in the keeper. The front forwards signals, and ends as the keeper does, unless it is dismissed before.
///
/// Call it after `dlock_process_prepare`, before the process has a second thread.
///
/// @return 0, or an `errno` value.
int dlock_front_split(void);

/// Blocks until the front has ended, as it does with its caller.
///
/// @param watches_output whether to return also when standard output has lost its reader.
/// @return `false` if the front was dismissed.
bool dlock_front_await_end(bool watches_output);

/// Lets the front exit with 0. Returns `false` if it has ended already.
bool dlock_front_dismiss(void);

// MARK: The keeper

/// Why there can be no hold.
enum dlock_hold_obstacle {
    dlock_hold_obstacle_none,
    /// The system does not show which processes share a descriptor.
    dlock_hold_obstacle_system,
    /// The file cannot be opened again, or takes no byte locks.
    dlock_hold_obstacle_file,
    /// The descriptor has a hold already.
    dlock_hold_obstacle_in_use,
    /// The script could not be ended on a loss.
    dlock_hold_obstacle_script,
};

/// Examines the script's descriptor, and finds the script. Call it once, before the other functions of the keeper.
///
/// @param error set to an `errno` value if the obstacle is the file.
enum dlock_hold_obstacle dlock_keeper_prepare(int descriptor, uint64_t random, int *error);

/// Returns the number of the script's process, and copies its name.
pid_t dlock_keeper_script(char *name, size_t size);

/// Whether an ancestor of the front has the descriptor. If none has, the hold ends as soon as it has begun.
bool dlock_keeper_has_caller(void);

/// The offset of the locked byte that /proc shows for each copy of the descriptor during the hold.
uint64_t dlock_keeper_offset(void);

/// Replaces the command line, so that a script's `pgrep -f` does not find the name of the lock in it. `dlock_arguments` is of no use
/// afterwards.
void dlock_keeper_hide_arguments(void);

/// Whether the keeper of another hold on the same file is releasing its lock.
bool dlock_keeper_sees_release(void);

/// Binds the hold to the descriptor, and starts the guard. Leaves the script's session, closes all that was inherited, and ignores
/// signals from now on. The parameters are those of `dlock_child_plan`.
///
/// @return 0, or an `errno` value; there is no guard then. `EBUSY` if the descriptor has another hold by now.
int dlock_keeper_begin(const char *const *return_arguments, const char *const *return_environment);

/// As `dlock_child_set_deadlines`.
void dlock_keeper_set_deadlines(int64_t terminate_at, int64_t kill_at);

/// Blocks until the last copy of the descriptor is closed, or `dlock_hold_release` is called.
void dlock_keeper_await_close(void);

/// Whether the reader of standard error would wait for the keeper until `dlock_keeper_drop_errors`.
bool dlock_keeper_keeps_reader_waiting(void);

/// Blocks until the script's process has exited.
void dlock_keeper_await_script(void);

/// Closes a standard error that keeps its reader waiting, also in the guard if there still is one.
void dlock_keeper_drop_errors(bool has_guard);

/// Sends `SIGTERM` to the work (sharers.h).
void dlock_keeper_terminate_work(void);

/// Sends `SIGKILL` to the work.
void dlock_keeper_kill_work(void);

/// Blocks until the work has ended, after the close or a signal.
void dlock_keeper_await_work(void);

/// Ends the guard. The functions for the deadlines and the work must not be used afterwards.
void dlock_keeper_dismiss_guard(void);

/// Lets `dlock_hold_release` return, and blocks until it has the answer.
void dlock_keeper_answer(bool was_held_to_end);

// MARK: Any process

/// Returns `STDERR_FILENO`. In a keeper, which keeps standard error closed, it returns a descriptor to close after one message, or -1.
int dlock_error_stream_open(void);

// MARK: Other processes

/// Ends the hold of a descriptor, if it has one, and blocks until the lock is released or lost. Signals get their default
/// actions.
///
/// @return 0, or an `errno` value.
int dlock_hold_release(int descriptor, bool *was_lost);

#endif
