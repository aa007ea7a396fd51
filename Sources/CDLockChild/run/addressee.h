#ifndef DLOCK_ADDRESSEE_H
#define DLOCK_ADDRESSEE_H

#include <sys/types.h>

// Passes systemd's socket activation and watchdog on to the command. systemd addresses both to the pid that it has
// started, in `LISTEN_PID` and `WATCHDOG_PID`. That pid is `dlock`, and the command would ignore variables with another
// pid than its own. So `dlock` rewrites the variables that name it, and no others.

/// The environment of the command, in which those variables get the command's pid.
struct addressed_environment {
    /// `NAME=value` strings, terminated by NULL.
    const char *const *entries;
    /// The array behind `entries` if it had to be copied, for the caller to free; otherwise NULL.
    const char **copy;
    /// The two rewritten variables, each with room for any pid.
    char texts[2][32];
};

/// Prepares the environment in `dlock` before the fork, since the child must not allocate memory.
///
/// @param entries the variables before the rewrite; they have to stay valid.
/// @return 0, or `ENOMEM`.
int dlock_address_prepare(struct addressed_environment *environment, const char *const *entries);

/// Writes the caller's pid into the variables. Call it in the forked child, before `exec`. Async-signal-safe.
void dlock_address_here(struct addressed_environment *environment);

#endif
