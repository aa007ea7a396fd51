#ifndef CDLOCKSERVE_H
#define CDLOCKSERVE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct dlock_heir;

/// The process for which `dlock serve` holds locks. It writes to standard input.
struct dlock_owner {
    /// 0 if it is outside this process namespace. Then only its input counts.
    pid_t number;
    /// A descriptor of it (pidfd_open(2)), or -1 where the system has none.
    int descriptor;
    bool is_parent;
};

/// Begins to watch the owner. Leaves its session, unless the input is a terminal.
struct dlock_owner dlock_owner_watch(pid_t pid);

/// Copies the name of the owner's script or program; an empty one if it is unknown.
void dlock_owner_name(struct dlock_owner owner, char *name, size_t size);

/// Blocks until there is input. Returns its length, or 0 when the input has closed or the owner has died.
size_t dlock_owner_read(struct dlock_owner owner, void *buffer, size_t size);

/// Blocks for a moment, without reading. Returns `false` when the input has closed or the owner has died.
bool dlock_owner_pause(struct dlock_owner owner);

/// Starts a guard that shares the two descriptors of a file session. If this process dies, it keeps them open until the
/// input closes or the owner dies. `dlock_heir_dismiss` ends it.
///
/// @return 0, or an `errno` value.
int dlock_owner_guard(struct dlock_owner owner, int lock, int pipe, struct dlock_heir *guard);

#endif
