#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "shell_signal.h"

#include <signal.h>

#include "shell.h"
#include "signal_state.h"

/// Whether a shell may drop TERM although /proc does not show it as ignored. When they are interactive, mksh and bash
/// before 5.1 catch TERM and do nothing, and later versions of bash drop a TERM that arrives while they fork.
///
/// /proc shows a trap in the same way. But those shells also catch HUP, so a handler for TERM alone is a trap.
static bool may_drop_term(const struct process_view *shell) {
    if (!dlock_signal_state_survives(shell->pid, SIGTERM) || !dlock_signal_state_survives(shell->pid, SIGHUP)) {
        return false;
    }
    // A subshell shows the command line of its parent, but is not interactive.
    return !shell->is_fork && (dlock_shell_has_job_control(shell) || dlock_shell_has_interactive_option(shell->pid));
}

int dlock_shell_signal(const struct process_view *shell) {
    if (!dlock_signal_state_ignores(shell->pid, SIGTERM) && !may_drop_term(shell)) {
        return SIGTERM;
    }
    // No signal tells a shell that ignores both of the loss, so it would use the grace period for further steps.
    return dlock_signal_state_ignores(shell->pid, SIGHUP) ? SIGKILL : SIGHUP;
}
