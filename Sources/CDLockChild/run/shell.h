#ifndef DLOCK_SHELL_H
#define DLOCK_SHELL_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "view.h"

// What /proc shows about another process as a shell. The results name a lock's holder, choose the signal that ends a
// shell (shell_signal.h), and decide a warning. None of them spares a process. All functions are async-signal-safe.

/// Whether a process has the name of a common shell.
bool dlock_shell_has_known_name(pid_t pid);

/// Whether a shell was started with `-i`.
bool dlock_shell_has_interactive_option(pid_t pid);

/// Whether a shell controls the jobs of a terminal, as at a prompt or after `set -m`.
bool dlock_shell_has_job_control(const struct process_view *shell);

/// Whether a shell seems to read commands from a person. Use it only for a warning: a script that is fed to a terminal
/// looks the same.
bool dlock_shell_seems_prompt(const struct process_view *shell);

/// Copies the name of the script that a process runs, or else of its program, without folders. The name is empty if
/// /proc does not show the command line.
void dlock_shell_script_name(pid_t pid, char *name, size_t size);

#endif
