#ifndef DLOCK_PROMPT_H
#define DLOCK_PROMPT_H

#include <stdbool.h>

#include "view.h"

// Recognizes an interactive shell, for the keeper of `dlock hold` and its guard. Such a shell is spared when the lock
// is lost, so a script that is mistaken for one would continue without its lock. A process therefore counts as
// interactive only if it shows every sign. Neither its name nor an option counts as a sign.

/// Whether a process is a shell that reads commands from its user; not a subshell of one. Async-signal-safe.
bool dlock_prompt_is_interactive(const struct process_view *view);

#endif
