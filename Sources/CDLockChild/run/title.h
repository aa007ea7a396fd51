#ifndef DLOCK_TITLE_H
#define DLOCK_TITLE_H

// Guards, and both processes of `dlock hold`, replace their command lines. So `pgrep -f` and `pkill -f` do not match
// them by the arguments of `dlock`, such as the lock's name.

/// Replaces the command line that `ps` and `pgrep -f` see, and truncates a title that does not fit. Overwrites the
/// strings of ``dlock_arguments``, so copy those first. Async-signal-safe.
void dlock_title_set(const char *title);

#endif
