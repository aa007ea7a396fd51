#ifndef CDLOCKCHILD_H
#define CDLOCKCHILD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "CDLockHold.h"
#include "CDLockServe.h"

/// The part of child-process supervision that has to be written in C: everything between `fork` and `exec`, where
/// only async-signal-safe calls are allowed, and the guard process, which never executes another program.

// MARK: Process and signals

/// Remembers which signals this process was started with as ignored and which descriptors it was started with, restores the
/// default action of `SIGCHLD`, ignores `SIGPIPE`, `SIGTTOU` and `SIGXFSZ`, and occupies closed standard streams with `/dev/null`,
/// so that no later descriptor gets number 0, 1 or 2. Writing to them fails.
///
/// In the first process of a process namespace (pid 1 of a container) it returns in a forked process; the first one lives on as
/// its `init`: it reaps what it inherits, passes signals on, and ends as the forked process does.
///
/// `SIGTTOU` would stop this process when it writes a message to a terminal that belongs to the child.
/// The placeholders close on `exec`: a stream that was closed for this process is closed for the child as well.
/// Call it once, before the process has a second thread.
///
/// @return 0, or an `errno` value; signals cannot be received then. `EMFILE` if the limit of open files is too low.
int dlock_process_prepare(void);

/// If `dlock_process_prepare` has returned in a forked process: calls `rest` on a new thread, and parks the calling one for good.
///
/// The Swift runtime remembers each thread's id, and its locks give that id to the kernel. The thread that has forked still
/// has the id of its parent, so it would spin or trap at its first contended lock.
///
/// It returns if this process is not forked, or if there is no thread to be had; then nothing contends with the caller either.
void dlock_process_leave_forked_thread(int argument, void (*rest)(int argument));

/// Lets all threads of this process share one heap.
///
/// For a process that lives for some milliseconds, a heap for each thread takes longer to make than it saves. Only the C library
/// of GNU makes them.
void dlock_process_share_heap(void);

/// Whether `signal` was ignored when `dlock_process_prepare` ran; `false` if it never ran.
bool dlock_signal_was_ignored(int signal);

/// Blocks `signal` in the calling thread, and installs a handler that passes it on to `dlock_signal_receive`.
///
/// A handler is needed besides a receiving thread: outside Linux, the first thread is parked with all signals unblocked.
void dlock_signal_watch(int signal);

/// Lets the calling thread, in `dlock_signal_receive`, take `signal` from now on.
void dlock_signal_unblock(int signal);

/// Blocks until a watched signal arrives; for one thread only.
///
/// @return the number of the signal; 0 after `dlock_signal_wake`, -1 if signals cannot be received.
int dlock_signal_receive(void);

/// Makes `dlock_signal_receive` return 0.
void dlock_signal_wake(void);

/// Stops this process with `SIGTSTP`, and returns when it has been resumed.
///
/// Call it on the thread that calls `dlock_signal_receive`, which then also receives the `SIGCONT`.
///
/// @param with_group whether the other processes of its group are stopped as well, as the terminal does it.
/// @return `false` if the kernel refuses, because the group is orphaned, so that no shell would ever resume it.
bool dlock_process_stop(bool with_group);

/// The arguments with which the system started this process, as bytes; argument 0 is among them.
///
/// @param count set to their number; 0 if the system has handed over none, or the C library does not tell.
/// @return the arguments, terminated by NULL; NULL if the C library does not tell.
const char *const *dlock_arguments(int *count);

/// Overwrites passwords in the command line that `ps` shows to every user. `dlock_arguments` still has them, in copies.
/// To be called before any other thread exists.
void dlock_arguments_hide_passwords(void);

/// The environment of this process, as bytes.
const char *const *dlock_environment(void);

/// The first seven hexadecimal digits of the commit that this program was built from; 0 if the build did not say it.
uint32_t dlock_built_commit(void);

/// Whether `getpwuid_r` gives this program the same answer for a user as it gives the system's other programs. In a static
/// executable it reads only /etc/passwd.
bool dlock_can_look_up_user(uint32_t user);

/// Dies of `signal`, whose default action has to be to end the process, without a core dump.
void dlock_signal_reraise(int signal);

// MARK: Terminal

/// The size of a terminal in characters; `false` if `terminal` is none, or its width is unknown.
bool dlock_terminal_size(int terminal, int *columns, int *rows);

/// Makes `group` the foreground process group of `terminal`, also when the caller is in the background.
///
/// @return 0, or an `errno` value.
int dlock_terminal_give(int terminal, pid_t group);

// MARK: Child

/// What to execute, and how.
struct dlock_child_plan {
    /// Paths to try in order, terminated by NULL.
    const char *const *candidates;
    /// Arguments including argument 0, terminated by NULL.
    const char *const *arguments;
    /// `NAME=value` strings, terminated by NULL.
    const char *const *environment;
    /// A descriptor of the controlling terminal whose foreground group the child becomes, or -1.
    int terminal;
    /// When the guard ends the group if this process has not said anything else until then; see `dlock_child_set_deadlines`.
    int64_t terminate_at;
    int64_t kill_at;
    /// Arguments of this very program, terminated by NULL, with which it gives the lock back; NULL if the end of this process
    /// does that. The guard executes it when this process has died and the group has ended.
    const char *const *return_arguments;
    /// The environment of that program, terminated by NULL.
    const char *const *return_environment;
};

/// A launched child.
struct dlock_child {
    /// The child, which is also the leader and the number of its own process group.
    pid_t pid;
    /// A descriptor of the child (pidfd_open(2)), or -1 where the system has none.
    int leader;
    /// The guard, which ends the command when this process dies.
    pid_t guard;
    /// The writing end of the pipe whose end of file tells the guard that this process has died.
    int lifeline;
    /// The ends of the pipe by which the kernel kills the child's process group when both this process and the guard have died.
    int tether[2];
    /// The address of what this process and the guard share.
    uintptr_t terms;
};

/// What a launch was doing when it failed.
enum dlock_launch_step {
    /// Setting up pipes and processes.
    dlock_launch_step_prepare,
    /// Executing the command.
    dlock_launch_step_execute,
};

/// Starts the child and its guard, and returns when the child executes the command.
///
/// The child gets a process group of its own, default signal actions (except for the signals that were ignored when
/// `dlock_process_prepare` ran), an empty signal mask, and the standard streams of this process; of other descriptors only those
/// that this process was started with.
///
/// @param plan what to execute; the strings have to stay valid until this function returns.
/// @param child set if the launch succeeds.
/// @param step set if the launch fails.
/// @return 0, or an `errno` value; nothing is left behind then.
int dlock_child_launch(const struct dlock_child_plan *plan, struct dlock_child *child, enum dlock_launch_step *step);

/// How the state of a child has changed.
enum dlock_change {
    dlock_change_stopped,
    dlock_change_continued,
    dlock_change_exited,
    dlock_change_signalled,
};

/// Blocks until the state of `pid` changes.
///
/// An ended child is left as a zombie, so its process and group numbers stay reserved until `dlock_child_reap`.
///
/// @param pid the child.
/// @param polls whether to check every 50 ms, for a change that does not wake a waiting parent.
/// @param change set to the kind of change.
/// @param value set to the exit code, or the number of the signal; 0 if the child continued.
/// @return 0, or an `errno` value.
int dlock_child_wait(pid_t pid, bool polls, enum dlock_change *change, int *value);

/// Sends `signal` to the process group of the child, or to the child alone if it has left that group. `SIGKILL` is for all that
/// belongs to the command (work.h).
///
/// @param is_reaped whether the child itself has been reaped; then what is left of the command is meant.
void dlock_child_signal(const struct dlock_child *child, bool is_reaped, int signal);

/// Says that `SIGKILL` will follow the next `SIGTERM`. Orphans in other groups then get `SIGTERM` without waiting for the child's end.
void dlock_child_expect_kill(const struct dlock_child *child);

/// Asks the process group of the child to end, and continues it.
void dlock_child_ask_group(const struct dlock_child *child);

/// What the system says to a question.
enum dlock_answer {
    dlock_answer_no,
    dlock_answer_yes,
    dlock_answer_unknown,
};

/// Whether a process has a handler for `signal`. Unknown if it only blocks the signal: that can be for a moment.
enum dlock_answer dlock_process_handles(pid_t pid, int signal);

/// Whether `signal` was sent to a process, which has not taken it yet; `false` also if that is not known.
bool dlock_process_has_pending(pid_t pid, int signal);

/// Finds out what belongs to the command (work.h), which may be about to end.
void dlock_child_look(const struct dlock_child *child);

/// Finds the orphans of a command that was killed (work.h).
///
/// @param mark a text that is in the environment of the command, and of no process but its descendants; at most 64 characters.
void dlock_child_look_for_orphans(const struct dlock_child *child, const char *mark);

/// Whether the guard has got `signal`, which has no effect on it.
bool dlock_guard_has_got(const struct dlock_child *child, int signal);

/// Now, in nanoseconds of a clock that goes on while the machine is suspended; for `dlock_child_set_deadlines`.
int64_t dlock_clock(void);

/// Tells the guard when to end the group if this process has not done so: because it is stopped, or hangs.
///
/// @param terminate_at when to ask it to end, on `dlock_clock`; the guard leaves this process a little time to do it itself.
///     `INT64_MAX` if never.
/// @param kill_at when to kill it; `INT64_MAX` if never.
void dlock_child_set_deadlines(const struct dlock_child *child, int64_t terminate_at, int64_t kill_at);

/// Reaps an ended child, of which `dlock_child_wait` has reported the end; not its guard.
void dlock_child_reap(const struct dlock_child *child);

/// Waits until all processes that belong to the command of a reaped child (work.h) have ended, however long that takes.
void dlock_child_await_end(const struct dlock_child *child);

/// Dismisses and reaps the guard of a reaped child, and closes what belongs to the child.
void dlock_child_dismiss(struct dlock_child *child);

// MARK: Locks before there is a child

/// A process that gives locks back when this process has died: as long as there is no child, and so no guard.
struct dlock_heir {
    pid_t pid;
    /// The writing end of the pipe whose end of file tells that this process has died.
    int lifeline;
};

/// Starts such a process.
///
/// @param arguments arguments of this very program, terminated by NULL, with which it gives the locks back.
/// @param environment the environment of that program, terminated by NULL.
/// @param heir set if that succeeds.
/// @return 0, or an `errno` value.
int dlock_heir_start(const char *const *arguments, const char *const *environment, struct dlock_heir *heir);

/// Ends and reaps it: it gives nothing back.
void dlock_heir_dismiss(const struct dlock_heir *heir);

#endif
