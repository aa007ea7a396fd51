#ifndef DLOCK_SHELL_H
#define DLOCK_SHELL_H

#include <stdbool.h>
#include <stddef.h>

#include "view.h"

/// Whether a process is a shell that reads commands from its user; not a subshell of one. Async-signal-safe.
bool dlock_shell_is_interactive(const struct process_view *view);

/// Copies the name of the script that a process runs, or else of its program, without folders.
void dlock_shell_script_name(pid_t process, char *name, size_t size);

#endif
