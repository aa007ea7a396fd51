// The files of Sources/RedisLocks/Scripts/Lua, as C strings.

#pragma once

extern const unsigned char *const _Nonnull dlock_acquire_lua;
extern const unsigned char *const _Nonnull dlock_force_lua;
extern const unsigned char *const _Nonnull dlock_free_lua;
extern const unsigned char *const _Nonnull dlock_grace_lua;
extern const unsigned char *const _Nonnull dlock_heartbeat_lua;
extern const unsigned char *const _Nonnull dlock_holders_lua;
extern const unsigned char *const _Nonnull dlock_mark_lua;
extern const unsigned char *const _Nonnull dlock_note_lua;
extern const unsigned char *const _Nonnull dlock_queue_lua;
extern const unsigned char *const _Nonnull dlock_release_lua;
extern const unsigned char *const _Nonnull dlock_renew_lua;
extern const unsigned char *const _Nonnull dlock_set_mode_lua;
extern const unsigned char *const _Nonnull dlock_share_lua;
extern const unsigned char *const _Nonnull dlock_sift_lua;
extern const unsigned char *const _Nonnull dlock_status_lua;
extern const unsigned char *const _Nonnull dlock_times_lua;
extern const unsigned char *const _Nonnull dlock_waiters_lua;
extern const unsigned char *const _Nonnull dlock_write_note_lua;
