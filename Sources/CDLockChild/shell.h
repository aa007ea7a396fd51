#ifndef DLOCK_SHELL_H
#define DLOCK_SHELL_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

// Parses the command line of another process as a shell would. The results name a lock's holder, and tell a script from
// an interactive shell. A command line can only rule out that a process is interactive, and never prove it.

/// Whether a word follows the options, such as a script or the line of `-c`. The arguments of `sh -s` do not count.
/// Async-signal-safe.
bool dlock_shell_has_operand(pid_t pid);

/// Copies the name of the script that a process runs, or else of its program, without folders. The name is empty if
/// /proc does not show the command line.
void dlock_shell_script_name(pid_t pid, char *name, size_t size);

#endif
