#ifndef DLOCK_HANDLE_H
#define DLOCK_HANDLE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

// The "handle" is the file behind `dlock hold --fd`. The keeper, which holds the lock in the background, its guard and
// `dlock release --fd` communicate through locks on single bytes far beyond the end of that file. Such a lock
// (`F_OFD_SETLK`) belongs to an open file description, and the kernel drops it at the last close. So the keeper learns
// when the last process of the script has closed the descriptor, however that process ends.
//
// Each hold has its own bytes, at a random base offset. Linux only; all functions are async-signal-safe.

/// The bytes of one hold, as offsets from its base. They are not adjacent, since the kernel would merge their locks.
enum handle_byte {
    /// Locked through the script's descriptor for as long as the script wants the lock.
    BYTE_WANTED = 0,
    /// Locked through the script's descriptor for a moment, to find the script before the wait.
    BYTE_PROBE = 2,
    /// Locked by the keeper until the lock is released or lost.
    BYTE_KEPT = 4,
    /// Locked by the keeper if there was no loss before the release.
    BYTE_RELEASED = 6,
    /// Locked by `dlock release` until it has read ``BYTE_RELEASED``.
    BYTE_LISTENING = 8,
    /// Locked by the keeper from the grant until the release. Without ``BYTE_WANTED``, shows a release under way.
    BYTE_GRANTED = 10,
};

/// One hold, as seen through a descriptor of the file.
struct handle {
    int descriptor;
    int64_t base;
};

/// Derives the base offset of a new hold from a random number.
int64_t dlock_handle_base(uint64_t random);

/// The base of a hold whose ``BYTE_WANTED`` is locked through this descriptor of the caller; 0 if there is none.
int64_t dlock_handle_find(int descriptor);

/// Locks a byte without waiting. Returns 0 or an `errno` value.
int dlock_handle_lock(struct handle handle, enum handle_byte byte);

/// Returns 0 or an `errno` value.
int dlock_handle_unlock(struct handle handle, enum handle_byte byte);

/// Whether the byte is locked through another open file description; `true` also if the query fails.
bool dlock_handle_is_locked(struct handle handle, enum handle_byte byte);

/// Blocks until the byte is not locked through another open file description.
void dlock_handle_await(struct handle handle, enum handle_byte byte);

/// Takes a mutex for the whole file, and blocks until it is free. A keeper holds the mutex while it checks that a
/// descriptor has no hold and locks ``BYTE_WANTED``, so that two keepers cannot take the same descriptor.
void dlock_handle_begin_binding(int descriptor);

/// Releases the mutex of ``dlock_handle_begin_binding``.
void dlock_handle_end_binding(int descriptor);

/// Whether the keeper of any hold on the file is releasing its lock.
bool dlock_handle_has_release(int descriptor);

/// Whether /proc shows a lock on the byte at `offset` for one descriptor of a process.
bool dlock_descriptor_has_lock(pid_t pid, int descriptor, int64_t offset);

/// Whether /proc shows a lock on the byte at `offset` for any descriptor of a process.
bool dlock_process_has_lock(pid_t pid, int64_t offset);

#endif
