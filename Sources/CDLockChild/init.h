#ifndef DLOCK_INIT_H
#define DLOCK_INIT_H

/// If this process is the first of its process namespace (pid 1 of a container): forks, goes on in the forked process, and lives
/// on as its `init`, which reaps every process that it inherits, passes signals on, and ends as the forked process does.
///
/// A process of its own, so that nothing that is reaped can be one that the rest of this program waits for.
///
/// @return 0, or an `errno` value.
int dlock_init_if_first(void);

#endif
