#ifndef CDLOCKHOLD_H
#define CDLOCKHOLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

// The system calls of `dlock hold`, which ties a lock to a descriptor of a shell script.
//
// `dlock hold` forks at its start. The parent is the front: the script waits for it, and it exits when the lock is held. The child is
// the keeper: it acquires the lock, stays behind, and releases the lock when the descriptor is closed. The script never runs on
// before a guard process exists, which ends the script's work if the keeper dies.
//
// Keeper.swift has the control flow. The functions of the keeper are grouped by its three phases, and each phase has a Swift type that
// only the phase before it can make: `PreparedHold`, `HeldWork`, `HeldWork.Ended`.

// MARK: The front

/// Forks, and returns only in the keeper. The front forwards signals, and exits with the keeper's status unless it is dismissed first.
///
/// Call it after `dlock_process_prepare`, before the process has a second thread.
///
/// @param to_front set to the keeper's end of a socket pair that connects the two.
/// @return 0, or an `errno` value.
int dlock_front_split(int *to_front);

/// Blocks until the front has exited. It exits when it is dismissed, or when its own parent dies.
///
/// @param watches_output whether to return also when standard output has lost its reader.
void dlock_front_await_end(int to_front, bool watches_output);

/// Lets the front exit with 0. Returns `false` if it has exited already.
bool dlock_front_dismiss(int to_front);

// MARK: The keeper, phase 1: the wait for the lock

/// The keeper of one hold. Its state lasts until the process exits, since threads that block in these functions cannot be cancelled.
struct dlock_keeper {
    /// The pid of the script, which others see as the holder.
    pid_t script;
    /// Whether an ancestor of the front has the descriptor. If none has, the hold ends as soon as it has begun.
    bool has_caller;
    /// Whether one of those ancestors seems to be a shell at its prompt. Only a warning may depend on this guess.
    bool seems_at_prompt;
    /// The offset of the locked byte that /proc shows for each copy of the descriptor during the hold.
    uint64_t offset;
    /// The address of the state, which is private to keeper.c. An integer, so that Swift can pass the value between threads.
    uintptr_t state;
};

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
    /// There is no memory for the keeper's state.
    dlock_hold_obstacle_memory,
};

/// Checks the script's descriptor, finds the script, and makes the keeper.
///
/// @param keeper set if there is no obstacle.
/// @param error set to an `errno` value if the obstacle is the file.
enum dlock_hold_obstacle dlock_keeper_prepare(int descriptor, uint64_t random, struct dlock_keeper *keeper, int *error);

/// Copies the name of the script.
void dlock_keeper_script_name(struct dlock_keeper keeper, char *name, size_t size);

/// Replaces the command line, so that a script's `pgrep -f` does not find the name of the lock in it. `dlock_arguments` is of no use
/// afterwards.
void dlock_keeper_hide_arguments(void);

/// Whether the keeper of another hold on the same file is releasing its lock.
bool dlock_keeper_sees_release(struct dlock_keeper keeper);

// MARK: The keeper, phase 2: the script works under the lock

/// Binds the hold to the descriptor, and starts the guard. The keeper leaves the script's session, closes all descriptors that it has
/// inherited, and ignores signals from now on. The last two parameters are those of `dlock_child_plan`.
///
/// @return 0, or an `errno` value; there is no guard then. `EBUSY` if another hold has taken the descriptor during the wait.
int dlock_keeper_begin(struct dlock_keeper keeper, const char *const *return_arguments, const char *const *return_environment);

/// Tells the guard when to end the work if the keeper has not done so. The parameters are those of `dlock_child_set_deadlines`.
void dlock_keeper_set_deadlines(struct dlock_keeper keeper, int64_t terminate_at, int64_t kill_at);

/// Blocks until the last copy of the descriptor is closed, or `dlock_hold_release` is called.
void dlock_keeper_await_close(struct dlock_keeper keeper);

/// Blocks until the script's process has exited.
void dlock_keeper_await_script(struct dlock_keeper keeper);

/// Tells the guard that the script has exited, so that it drops its copy of standard error.
void dlock_keeper_report_script_exit(struct dlock_keeper keeper);

/// Sends `SIGTERM` to the work, which sharers.h defines. A shell that disregards it gets another signal (shell_signal.h).
void dlock_keeper_terminate_work(struct dlock_keeper keeper);

/// Sends `SIGKILL` to the work.
void dlock_keeper_kill_work(struct dlock_keeper keeper);

/// Blocks until the work has ended. Call it after the descriptor was closed, or after one of the two signals.
void dlock_keeper_await_work(struct dlock_keeper keeper);

// MARK: The keeper, phase 3: the release

/// Ends the guard, and unmaps the memory that holds the deadlines and the list of the work.
void dlock_keeper_dismiss_guard(struct dlock_keeper keeper);

/// Tells a waiting `dlock_hold_release` whether the lock was held to the end, and blocks until that process has read the answer.
void dlock_keeper_answer(struct dlock_keeper keeper, bool was_held_to_end);

// MARK: Standard error

/// Returns `STDERR_FILENO`. In a keeper, which keeps standard error closed, it returns a descriptor to close after one message, or -1.
int dlock_error_stream_open(void);

/// Whether this process keeps standard error open, so that its reader cannot see end of file until `dlock_error_stream_drop`.
bool dlock_error_stream_keeps_reader_waiting(void);

/// Closes a standard error that keeps its reader waiting. Later messages are dropped. Async-signal-safe.
void dlock_error_stream_drop(void);

// MARK: A `dlock` in the script

/// Whether a process has the descriptor of the hold whose mark has this offset; of any hold if that is 0.
bool dlock_hold_is_shared_with(pid_t pid, int64_t offset);

// MARK: `dlock release --fd`

/// Ends the hold of a descriptor, if it has one, and blocks until the lock is released or lost. Signals get their default
/// actions.
///
/// @return 0, or an `errno` value.
int dlock_hold_release(int descriptor, bool *was_lost);

#endif
