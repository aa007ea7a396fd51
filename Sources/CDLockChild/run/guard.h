#ifndef DLOCK_GUARD_H
#define DLOCK_GUARD_H

#include <stdint.h>
#include <sys/types.h>

#include "group.h"
#include "pipes.h"
#include "work.h"

/// What the guard and the process that it belongs to share: memory that both see.
struct guard_terms {
    /// When the guard asks the command to end, in nanoseconds of ``dlock_clock``; `INT64_MAX` if never.
    _Atomic int64_t terminate_at;
    /// When the guard kills the command, in nanoseconds of ``dlock_clock``; `INT64_MAX` if never.
    _Atomic int64_t kill_at;
    /// Only of a hold: whether the guard has to let go of standard error.
    atomic_bool has_script_exited;
    /// What belongs to the command, as far as that has been looked for.
    struct work_record record;
};

/// What the guard needs to know; read by the forked guard, so everything has to be made before.
struct guard_plan {
    /// The process that the guard belongs to.
    pid_t parent;
    /// The process group of the command that it guards.
    struct process_group group;
    /// The processes of a hold, in place of the group; NULL for a command.
    const struct sharers *sharers;
    /// The first values of what is shared.
    int64_t terminate_at;
    int64_t kill_at;
    /// Descriptors that the guard must close: the parent's ends of other pipes.
    int foreign[4];
    /// How this program releases the lock when the parent has died; NULL if the death of the parent releases it.
    const char *const *return_arguments;
    const char *const *return_environment;
};

/// A running guard.
struct guard {
    pid_t pid;
    /// The writing end of the pipe whose end of file tells the guard that the parent has died.
    int lifeline;
    /// A pipe whose end is the end of both processes.
    struct pipe_ends tether;
    struct guard_terms *terms;
};

/// Forks the guard; returns 0 or an `errno` value.
int dlock_guard_start(const struct guard_plan *plan, struct guard *guard);

/// Lets the guard look at its terms again.
void dlock_guard_wake(const struct guard *guard);

/// See ``dlock_child_set_deadlines``.
void dlock_guard_set_deadlines(const struct guard *guard, int64_t terminate_at, int64_t kill_at);

/// Ends the guard without letting it kill; works on a stopped guard as well.
void dlock_guard_dismiss(const struct guard *guard);

/// Gives this process a name and a command line of its own, so that a signal to all that is called `dlock`, or has its arguments, does
/// not reach it. Guards know each other by this name. For a forked child; async-signal-safe.
void dlock_guard_take_name(void);

#endif
