#ifndef DLOCK_SHELL_H
#define DLOCK_SHELL_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

// Reads the command line of a process as a shell would.

/// Whether a word follows the options, such as a script or the line of `-c`. The arguments of `sh -s` do not count. Async-signal-safe.
bool dlock_shell_has_operand(pid_t pid);

/// Copies the name of the script that a process runs, or else of its program, without folders.
void dlock_shell_script_name(pid_t pid, char *name, size_t size);

#endif
