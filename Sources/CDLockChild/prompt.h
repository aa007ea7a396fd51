#ifndef DLOCK_PROMPT_H
#define DLOCK_PROMPT_H

#include <stdbool.h>

#include "view.h"

// An interactive shell is spared when a hold is lost, so a script that passes for one continues without its lock. A process is
// therefore interactive only if it shows every sign of that. Neither its name nor an option counts as a sign.

/// Whether a process is a shell that reads commands from its user; not a subshell of one. Async-signal-safe.
bool dlock_prompt_is_interactive(const struct process_view *view);

#endif
