#ifndef DLOCK_HANDLE_H
#define DLOCK_HANDLE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

// The file behind `dlock hold --fd`. The processes of a hold talk through locks on single bytes, far behind its end. Such a lock
// belongs to an open file description, and ends with its last descriptor. All functions are async-signal-safe.

/// The bytes of one hold, as offsets from its base. They are not adjacent, since the kernel would merge their locks.
enum handle_byte {
    /// Locked through the script's descriptor while it wants the lock.
    BYTE_WANTED = 0,
    /// Locked through the script's descriptor for a moment, to find the script before the wait.
    BYTE_PROBE = 2,
    /// Locked by the keeper until the lock is released or lost.
    BYTE_KEPT = 4,
    /// Locked by the keeper if there was no loss before the release.
    BYTE_RELEASED = 6,
    /// Locked by `dlock release` until it has looked at ``BYTE_RELEASED``.
    BYTE_LISTENING = 8,
    /// Locked by the keeper from the grant until the release. Without ``BYTE_WANTED`` it shows that the release is under way.
    BYTE_GRANTED = 10,
};

/// One hold, as seen through a descriptor of the file.
struct handle {
    int descriptor;
    int64_t base;
};

/// Makes the base of a new hold.
int64_t dlock_handle_base(uint64_t random);

/// The base of a hold that is wanted through a descriptor of this process; 0 if there is none.
int64_t dlock_handle_find(int descriptor);

/// Returns 0 or an `errno` value.
int dlock_handle_lock(struct handle handle, enum handle_byte byte);

/// Returns 0 or an `errno` value.
int dlock_handle_unlock(struct handle handle, enum handle_byte byte);

/// Whether the byte is locked through another open file description; `true` also if the system does not say.
bool dlock_handle_is_locked(struct handle handle, enum handle_byte byte);

/// Blocks until the byte is not locked through another open file description.
void dlock_handle_await(struct handle handle, enum handle_byte byte);

/// Blocks until no other keeper binds a hold to a descriptor of the file, and keeps the others from it.
void dlock_handle_begin_binding(int descriptor);

void dlock_handle_end_binding(int descriptor);

/// Whether the keeper of any hold on the file is releasing its lock.
bool dlock_handle_has_release(int descriptor);

/// Whether one descriptor of a process has the lock at this offset.
bool dlock_descriptor_has_lock(pid_t pid, int descriptor, int64_t offset);

/// Whether any descriptor of a process has it.
bool dlock_process_has_lock(pid_t pid, int64_t offset);

#endif
