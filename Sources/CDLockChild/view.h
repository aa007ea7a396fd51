#ifndef DLOCK_VIEW_H
#define DLOCK_VIEW_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/// What a look at one process has shown.
enum liveness {
    /// There is no such process, or it has ended and is only not reaped yet.
    HAS_ENDED,
    LIVES,
    /// The system does not say.
    CANNOT_SEE,
};

/// A living process, as /proc shows it.
struct process_view {
    pid_t pid;
    pid_t parent;
    pid_t group;
    pid_t session;
    /// When it was started, in ticks since the system was; tells it from a later process with the same number.
    uint64_t start;
    /// Whether it is the guard of a `dlock`.
    bool is_guard;
    /// Whether it is the keeper of a `dlock hold`.
    bool is_keeper;
    /// Whether it has executed no program since it was forked, like a subshell.
    bool is_fork;
    /// The device number of its controlling terminal; 0 if it has none.
    uint32_t terminal;
    /// Whether a signal or a debugger has stopped it.
    bool is_stopped;
};

/// The name of guards, which is how others know them.
#define GUARD_NAME "lock-guard"

/// The same for keepers.
#define KEEPER_NAME "dlock-keeper"

/// The command line of a front and its keeper until the grant.
#define WAITING_HOLD_TITLE "dlock hold"

/// Looks at a process. Async-signal-safe.
///
/// @param proc a descriptor of /proc.
/// @param number the number of the process, as text.
/// @param view set if it lives.
enum liveness dlock_view(int proc, const char *pid_text, struct process_view *view);

/// Looks at the process with this number.
enum liveness dlock_view_pid(int proc, pid_t pid, struct process_view *view);

int dlock_proc_open(void);

/// Whether /proc hides the descriptors of a process from this one, as it does after the `exec` of a privileged program.
/// Async-signal-safe.
bool dlock_process_hides_descriptors(pid_t pid);

/// Whether a text is in the environment that a process was started with; `false` if that cannot be read. Async-signal-safe.
///
/// @param proc a descriptor of /proc.
/// @param number the number of the process, as text.
/// @param text at most 64 characters.
bool dlock_environment_has(int proc, const char *pid_text, const char *text);

#endif
