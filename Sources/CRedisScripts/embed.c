#include "CRedisScripts.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

const unsigned char *const dlock_acquire_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/acquire.lua" suffix(, 0)
};

const unsigned char *const dlock_force_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/force.lua" suffix(, 0)
};

const unsigned char *const dlock_free_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/free.lua" suffix(, 0)
};

const unsigned char *const dlock_grace_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/grace.lua" suffix(, 0)
};

const unsigned char *const dlock_heartbeat_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/heartbeat.lua" suffix(, 0)
};

const unsigned char *const dlock_holders_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/holders.lua" suffix(, 0)
};

const unsigned char *const dlock_mark_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/mark.lua" suffix(, 0)
};

const unsigned char *const dlock_note_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/note.lua" suffix(, 0)
};

const unsigned char *const dlock_queue_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/queue.lua" suffix(, 0)
};

const unsigned char *const dlock_release_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/release.lua" suffix(, 0)
};

const unsigned char *const dlock_renew_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/renew.lua" suffix(, 0)
};

const unsigned char *const dlock_set_mode_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/set-mode.lua" suffix(, 0)
};

const unsigned char *const dlock_share_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/share.lua" suffix(, 0)
};

const unsigned char *const dlock_sift_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/sift.lua" suffix(, 0)
};

const unsigned char *const dlock_status_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/status.lua" suffix(, 0)
};

const unsigned char *const dlock_times_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/times.lua" suffix(, 0)
};

const unsigned char *const dlock_waiters_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/waiters.lua" suffix(, 0)
};

const unsigned char *const dlock_write_note_lua = (const unsigned char[]){
#embed "../RedisLocks/Scripts/Lua/write-note.lua" suffix(, 0)
};
