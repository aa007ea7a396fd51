#ifndef CDLOCKSERVE_H
#define CDLOCKSERVE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

// The C part of `dlock serve`, which holds locks for another process, its "owner". The locks must be released once the
// owner has died, or has closed the input of `dlock serve`. These functions watch for both, since a child of the owner
// can keep the input open after the owner's death.

struct dlock_heir;

/// The process for which `dlock serve` holds locks. The owner writes its requests to the standard input of
/// `dlock serve`.
struct dlock_owner {
    /// The owner's pid; 0 if the owner is outside this pid namespace, in which case only the input is watched.
    pid_t pid;
    /// A pidfd of the owner (pidfd_open(2)), or -1 where the system has none.
    int descriptor;
    /// Whether the owner is the parent of the watching process.
    bool is_parent;
};

/// Begins to watch the owner. The caller leaves the owner's session, unless the input is a terminal.
struct dlock_owner dlock_owner_watch(pid_t pid);

/// Copies the name of the owner's script or program; an empty one if it is unknown.
void dlock_owner_name(struct dlock_owner owner, char *name, size_t size);

/// Blocks until there is input, and reads it. Returns its length, or 0 when the input has closed or the owner has died.
size_t dlock_owner_read(struct dlock_owner owner, void *buffer, size_t size);

/// Reads input that is there already, without waiting. Returns its length, or 0 if there is none.
size_t dlock_owner_read_rest(void *buffer, size_t size);

/// Blocks until the owner has died.
void dlock_owner_await_death(struct dlock_owner owner);

/// Whether the input is an anonymous pipe or a stream socket, on Linux. The owner has the other end of these, with its
/// own flags, and their end of file is final. A terminal, a file or a named pipe may share its flags with the owner.
bool dlock_owner_has_private_input(void);

/// Waits up to 100 ms without reading. Returns `false` when the input has closed or the owner has died.
bool dlock_owner_pause(struct dlock_owner owner);

/// Forks a guard that shares `lock` and `pipe`, the two descriptors that keep a session of the file store alive. If
/// `dlock serve` is killed, the guard keeps them open until the input closes or the owner dies, so the kernel does not
/// free the locks while the owner works. `dlock_heir_dismiss` ends the guard.
///
/// @return 0, or an `errno` value.
int dlock_owner_guard(struct dlock_owner owner, int lock, int pipe, struct dlock_heir *guard);

#endif
