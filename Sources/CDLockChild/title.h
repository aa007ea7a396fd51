#ifndef DLOCK_TITLE_H
#define DLOCK_TITLE_H

/// Replaces the command line that `ps` and `pgrep -f` see; ``dlock_arguments`` is of no use afterwards. Async-signal-safe.
void dlock_title_set(const char *title);

#endif
