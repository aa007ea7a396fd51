#ifndef DLOCK_VIEW_H
#define DLOCK_VIEW_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

// Reads the state of one process from /proc. The code that finds and ends a lock's processes builds on this, in
// `dlock`, in its guard and in the keeper of `dlock hold`. A view is a snapshot, and pids are reused: only the pid and
// the start time together identify a process. Parameters named `proc` are descriptors of /proc.

/// Whether a process is alive, according to /proc.
enum liveness {
    /// There is no such process, or it is a zombie.
    HAS_ENDED,
    LIVES,
    /// The entry in /proc could not be read or parsed, so the process may be alive.
    CANNOT_SEE,
};

/// A living process, as /proc shows it.
struct process_view {
    pid_t pid;
    pid_t parent;
    pid_t group;
    pid_t session;
    /// The start time, in clock ticks since boot. Distinguishes the process from a later one with the same pid.
    uint64_t start;
    /// The name of the process, which `exec` replaces.
    char name[16];
    /// Whether the process is named ``GUARD_NAME``.
    bool is_guard;
    /// Whether the process is named ``KEEPER_NAME``.
    bool is_keeper;
    /// Whether the process has not called `exec` since it was forked, like a subshell.
    bool is_fork;
    /// The device number of the controlling terminal; 0 if there is none.
    uint32_t terminal;
    /// Whether a signal or a debugger has stopped the process.
    bool is_stopped;
};

/// The process name of a guard, which cleans up if its `dlock` is killed. Scans recognize guards by this name.
#define GUARD_NAME "lock-guard"

/// The process name of a keeper, which holds the lock of `dlock hold` in the background.
#define KEEPER_NAME "dlock-keeper"

/// The command line of `dlock hold` (the front) and of its keeper until the lock is granted.
#define WAITING_HOLD_TITLE "dlock hold"

/// Reads /proc/PID/stat. Async-signal-safe.
///
/// @param pid_text the pid in decimal digits, or "self".
/// @param view valid only if the result is ``LIVES``.
enum liveness dlock_view(int proc, const char *pid_text, struct process_view *view);

/// Like ``dlock_view``, for a numeric pid.
enum liveness dlock_view_pid(int proc, pid_t pid, struct process_view *view);

/// Opens /proc, for the `proc` parameters; -1 if that fails. The caller closes the descriptor.
int dlock_proc_open(void);

/// Whether /proc hides the descriptors of a process from this one, as it does after the `exec` of a privileged program.
/// Async-signal-safe.
bool dlock_process_hides_descriptors(pid_t pid);

/// Whether `text` occurs in the environment that a process was started with; `false` if that cannot be read.
/// Async-signal-safe.
///
/// @param pid_text the pid in decimal digits.
/// @param text at most 64 characters.
bool dlock_environment_has(int proc, const char *pid_text, const char *text);

#endif
