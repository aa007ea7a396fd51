// Lua 5.1 as Redis embeds it: scripts that call commands of a server.
//
// Everything that can raise an error of Lua happens in functions of this file, below `lua_cpcall`: such an error is a `longjmp`,
// which must not leave out frames of Swift. What is written in Swift gets bytes, gives bytes back, and returns before Lua goes on.
#ifndef CLUA51_H
#define CLUA51_H

// lua54.c brings another version.
#ifndef LUA_VERSION_NUM
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <lua5.1/lualib.h>
#define lua_pushglobaltable(lua) lua_pushvalue(lua, LUA_GLOBALSINDEX)
#endif
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// Bytes on the heap.
struct clua_bytes {
    char *start;
    size_t count;
    size_t capacity;
};

// The words of a command.
struct clua_words {
    const char **starts;
    size_t *lengths;
    int count;
};

// What a state belongs to.
struct clua_host {
    // What `call` and `sha1` are given.
    void *context;
    // Carries a command out; the reply, in version 2 of the protocol, is left in `reply`.
    void (*call)(void *context, const struct clua_words *words);
    // Writes the 40 hexadecimal digits of a SHA-1 into `reply`.
    void (*sha1)(void *context, const char *text, size_t length);
    struct clua_bytes reply;
    // The result of a script in version 2 of the protocol.
    struct clua_bytes result;
    // How many thousands of instructions the script may still run.
    long budget;
};

static inline void clua_append(struct clua_bytes *bytes, const char *text, size_t length) {
    if (bytes->count + length > bytes->capacity) {
        size_t capacity = 2 * (bytes->count + length) + 64;
        char *start = (char *)realloc(bytes->start, capacity);
        if (start == NULL) abort();
        bytes->start = start;
        bytes->capacity = capacity;
    }
    if (length > 0) memcpy(bytes->start + bytes->count, text, length);
    bytes->count += length;
}

static inline void clua_append_number(struct clua_bytes *bytes, char type, long long number) {
    char text[32];
    int length = snprintf(text, sizeof text, "%c%lld\r\n", type, number);
    clua_append(bytes, text, (size_t)length);
}

// One line: line ends in the text become spaces.
static inline void clua_append_line(struct clua_bytes *bytes, char type, const char *text, size_t length) {
    clua_append(bytes, &type, 1);
    size_t start = bytes->count;
    clua_append(bytes, text, length);
    for (size_t i = start; i < bytes->count; i++) {
        if (bytes->start[i] == '\r' || bytes->start[i] == '\n') bytes->start[i] = ' ';
    }
    clua_append(bytes, "\r\n", 2);
}

static inline struct clua_host *clua_host_of(lua_State *lua) {
    lua_getfield(lua, LUA_REGISTRYINDEX, "host");
    struct clua_host *host = (struct clua_host *)lua_touserdata(lua, -1);
    lua_pop(lua, 1);
    return host;
}

static inline void clua_hook(lua_State *lua, lua_Debug *record) {
    (void)record;
    struct clua_host *host = clua_host_of(lua);
    if (--host->budget <= 0) luaL_error(lua, "the script does not end");
}

// Pushes a table with an error, as of a reply: `-CODE text`, or `text`, which is one of the code ERR.
static inline void clua_push_error(lua_State *lua, const char *text, size_t length) {
    lua_newtable(lua);
    if (length > 0 && text[0] == '-' && memchr(text, ' ', length) != NULL) {
        lua_pushlstring(lua, text + 1, length - 1);
    } else {
        int skip = length > 0 && text[0] == '-';
        lua_pushliteral(lua, "ERR ");
        lua_pushlstring(lua, text + skip, length - (size_t)skip);
        lua_concat(lua, 2);
    }
    lua_setfield(lua, -2, "err");
}

// Pushes the value of a reply in version 2 of the protocol.
static inline const char *clua_push_reply(lua_State *lua, const char *at) {
    luaL_checkstack(lua, 8, "a reply is too deep");
    const char *end = strchr(at, '\r');
    size_t length = (size_t)(end - at - 1);
    const char *next = end + 2;
    switch (*at) {
    case '+':
        lua_newtable(lua);
        lua_pushlstring(lua, at + 1, length);
        lua_setfield(lua, -2, "ok");
        return next;
    case '-':
        clua_push_error(lua, at, length + 1);
        return next;
    case ':':
        lua_pushinteger(lua, (lua_Integer)strtoll(at + 1, NULL, 10));
        return next;
    case '$': {
        long long count = strtoll(at + 1, NULL, 10);
        if (count < 0) {
            lua_pushboolean(lua, 0);
            return next;
        }
        lua_pushlstring(lua, next, (size_t)count);
        return next + count + 2;
    }
    default: {
        long long count = strtoll(at + 1, NULL, 10);
        if (count < 0) {
            lua_pushboolean(lua, 0);
            return next;
        }
        lua_newtable(lua);
        for (long long i = 1; i <= count; i++) {
            next = clua_push_reply(lua, next);
            lua_rawseti(lua, -2, (int)i);
        }
        return next;
    }
    }
}

static inline int clua_raise(lua_State *lua, int raises) { return raises ? lua_error(lua) : 1; }

static inline int clua_command(lua_State *lua, int raises) {
    struct clua_host *host = clua_host_of(lua);
    int count = lua_gettop(lua);
    if (count == 0) {
        const char *text = "Please specify at least one argument for this redis lib call";
        clua_push_error(lua, text, strlen(text));
        return clua_raise(lua, raises);
    }
    luaL_checkstack(lua, 8, "too many arguments");
    for (int i = 1; i <= count; i++) {
        int type = lua_type(lua, i);
        if (type == LUA_TNUMBER) {
            char text[64];
            int length = snprintf(text, sizeof text, "%.17g", lua_tonumber(lua, i));
            lua_pushlstring(lua, text, (size_t)length);
            lua_replace(lua, i);
        } else if (type != LUA_TSTRING) {
            const char *text = "Lua redis lib command arguments must be strings or integers";
            clua_push_error(lua, text, strlen(text));
            return clua_raise(lua, raises);
        }
    }
    struct clua_words words;
    words.count = count;
    words.starts = (const char **)lua_newuserdata(lua, (size_t)count * sizeof(char *));
    words.lengths = (size_t *)lua_newuserdata(lua, (size_t)count * sizeof(size_t));
    for (int i = 1; i <= count; i++) words.starts[i - 1] = lua_tolstring(lua, i, &words.lengths[i - 1]);
    host->reply.count = 0;
    host->call(host->context, &words);
    clua_append(&host->reply, "", 1);
    int isError = host->reply.start[0] == '-';
    clua_push_reply(lua, host->reply.start);
    return clua_raise(lua, raises && isError);
}

static inline int clua_call(lua_State *lua) { return clua_command(lua, 1); }

static inline int clua_pcall(lua_State *lua) { return clua_command(lua, 0); }

static inline int clua_error_reply(lua_State *lua) {
    size_t length;
    const char *text = luaL_checklstring(lua, 1, &length);
    if (length == 0 || text[0] != '-') {
        lua_pushliteral(lua, "-");
        lua_pushvalue(lua, 1);
        lua_concat(lua, 2);
        text = lua_tolstring(lua, -1, &length);
    }
    clua_push_error(lua, text, length);
    return 1;
}

static inline int clua_status_reply(lua_State *lua) {
    luaL_checkstring(lua, 1);
    lua_newtable(lua);
    lua_pushvalue(lua, 1);
    lua_setfield(lua, -2, "ok");
    return 1;
}

static inline int clua_sha1hex(lua_State *lua) {
    struct clua_host *host = clua_host_of(lua);
    size_t length;
    const char *text = luaL_checklstring(lua, 1, &length);
    host->reply.count = 0;
    host->sha1(host->context, text, length);
    lua_pushlstring(lua, host->reply.start, host->reply.count);
    return 1;
}

static inline int clua_log(lua_State *lua) {
    (void)lua;
    return 0;
}

static inline int clua_unknown_global(lua_State *lua) {
    return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'", luaL_checkstring(lua, 2));
}

static inline int clua_new_global(lua_State *lua) {
    return luaL_error(lua, "Attempt to modify a readonly table");
}

// Turns what was raised into a table that says where it was raised.
static inline int clua_handle_error(lua_State *lua) {
    if (!lua_istable(lua, 1)) {
        lua_pushliteral(lua, "ERR ");
        if (lua_isstring(lua, 1)) lua_pushvalue(lua, 1);
        else lua_pushliteral(lua, "(error object is not a string)");
        lua_concat(lua, 2);
        lua_newtable(lua);
        lua_insert(lua, -2);
        lua_setfield(lua, -2, "err");
        lua_replace(lua, 1);
    }
    lua_settop(lua, 1);
    lua_Debug record;
    int isFound = lua_getstack(lua, 1, &record) && lua_getinfo(lua, "nSl", &record);
    if (isFound && strcmp(record.what, "C") == 0) {
        isFound = lua_getstack(lua, 2, &record) && lua_getinfo(lua, "nSl", &record);
    }
    if (isFound) {
        lua_pushstring(lua, record.source);
        lua_setfield(lua, 1, "source");
        lua_pushinteger(lua, record.currentline);
        lua_setfield(lua, 1, "line");
    }
    return 1;
}

// Writes the value at the top as a reply, and takes it from the stack.
static inline void clua_write_result(lua_State *lua, struct clua_bytes *result) {
    luaL_checkstack(lua, 8, "a result is too deep");
    size_t length;
    const char *text;
    switch (lua_type(lua, -1)) {
    case LUA_TSTRING:
        text = lua_tolstring(lua, -1, &length);
        clua_append_number(result, '$', (long long)length);
        clua_append(result, text, length);
        clua_append(result, "\r\n", 2);
        break;
    case LUA_TBOOLEAN:
        if (lua_toboolean(lua, -1)) clua_append_number(result, ':', 1);
        else clua_append_number(result, '$', -1);
        break;
    case LUA_TNUMBER:
        clua_append_number(result, ':', (long long)lua_tonumber(lua, -1));
        break;
    case LUA_TTABLE: {
        lua_pushliteral(lua, "err");
        lua_rawget(lua, -2);
        if (lua_type(lua, -1) == LUA_TSTRING) {
            text = lua_tolstring(lua, -1, &length);
            clua_append_line(result, '-', text, length);
            lua_pop(lua, 1);
            break;
        }
        lua_pop(lua, 1);
        lua_pushliteral(lua, "ok");
        lua_rawget(lua, -2);
        if (lua_type(lua, -1) == LUA_TSTRING) {
            text = lua_tolstring(lua, -1, &length);
            clua_append_line(result, '+', text, length);
            lua_pop(lua, 1);
            break;
        }
        lua_pop(lua, 1);
        int count = 0;
        for (;; count++) {
            lua_rawgeti(lua, -1, count + 1);
            int isEnd = lua_isnil(lua, -1);
            lua_pop(lua, 1);
            if (isEnd) break;
        }
        clua_append_number(result, '*', count);
        for (int i = 1; i <= count; i++) {
            lua_rawgeti(lua, -1, i);
            clua_write_result(lua, result);
        }
        break;
    }
    default: clua_append_number(result, '$', -1);
    }
    lua_pop(lua, 1);
}

// A request to run or to compile, for functions that Lua calls.
struct clua_request {
    struct clua_host *host;
    const char *source;
    size_t length;
    // The compiled function, in the registry.
    int function;
    // What an error message calls it.
    const char *name;
    struct clua_words keys;
    struct clua_words arguments;
};

static inline void clua_set_words(lua_State *lua, const char *name, const struct clua_words *words) {
    lua_pushglobaltable(lua);
    lua_pushstring(lua, name);
    lua_createtable(lua, words->count, 0);
    for (int i = 0; i < words->count; i++) {
        lua_pushlstring(lua, words->starts[i], words->lengths[i]);
        lua_rawseti(lua, -2, i + 1);
    }
    lua_rawset(lua, -3);
    lua_pop(lua, 1);
}

// Writes what was raised, a table of `clua_handle_error`, and takes it from the stack.
static inline void clua_write_failure(lua_State *lua, struct clua_request *request) {
    struct clua_bytes *result = &request->host->result;
    result->count = 0;
    lua_getfield(lua, -1, "err");
    lua_getfield(lua, -2, "source");
    lua_getfield(lua, -3, "line");
    if (lua_isstring(lua, -2) && lua_isnumber(lua, -1)) {
        lua_pushfstring(lua, "%s script: %s, on %s:%d.", lua_tostring(lua, -3), request->name, lua_tostring(lua, -2),
                        (int)lua_tointeger(lua, -1));
    } else {
        lua_pushstring(lua, lua_isstring(lua, -3) ? lua_tostring(lua, -3) : "ERR unknown error");
    }
    size_t length;
    const char *text = lua_tolstring(lua, -1, &length);
    clua_append_line(result, '-', text, length);
    lua_pop(lua, 5);
}

static inline int clua_run_protected(lua_State *lua) {
    struct clua_request *request = (struct clua_request *)lua_touserdata(lua, 1);
    clua_set_words(lua, "KEYS", &request->keys);
    clua_set_words(lua, "ARGV", &request->arguments);
    lua_pushcfunction(lua, clua_handle_error);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, request->function);
    if (lua_pcall(lua, 0, 1, -2) != 0) {
        if (!lua_istable(lua, -1)) return lua_error(lua);
        clua_write_failure(lua, request);
        return 0;
    }
    clua_write_result(lua, &request->host->result);
    return 0;
}

static inline void clua_take_message(lua_State *lua, struct clua_bytes *result, const char *prefix) {
    result->count = 0;
    size_t length = 0;
    const char *text = lua_type(lua, -1) == LUA_TSTRING ? lua_tolstring(lua, -1, &length) : "unknown error";
    if (length == 0) length = strlen(text);
    struct clua_bytes line = {NULL, 0, 0};
    clua_append(&line, prefix, strlen(prefix));
    clua_append(&line, text, length);
    clua_append_line(result, '-', line.start, line.count);
    free(line.start);
    lua_pop(lua, 1);
}

// Runs a compiled script. Its result, or the error, is in the result of the host.
static inline void clua_run(lua_State *lua, struct clua_request *request, long budget) {
    request->host->result.count = 0;
    request->host->budget = budget;
    lua_sethook(lua, clua_hook, LUA_MASKCOUNT, 1000);
    int status = lua_cpcall(lua, clua_run_protected, request);
    lua_sethook(lua, NULL, 0, 0);
    if (status != 0) clua_take_message(lua, &request->host->result, "ERR ");
}

static inline int clua_compile_protected(lua_State *lua) {
    struct clua_request *request = (struct clua_request *)lua_touserdata(lua, 1);
    if (luaL_loadbuffer(lua, request->source, request->length, "@user_script") != 0) return lua_error(lua);
    request->function = luaL_ref(lua, LUA_REGISTRYINDEX);
    return 0;
}

// Compiles a script; its number is in the request. Returns whether that was possible; otherwise the error is in the result.
static inline int clua_compile(lua_State *lua, struct clua_request *request) {
    int status = lua_cpcall(lua, clua_compile_protected, request);
    if (status == 0) return 1;
    clua_take_message(lua, &request->host->result, "ERR Error compiling script (new function): ");
    return 0;
}

static inline void clua_set_function(lua_State *lua, const char *name, lua_CFunction function) {
    lua_pushcfunction(lua, function);
    lua_setfield(lua, -2, name);
}

static inline int clua_open_protected(lua_State *lua) {
    struct clua_host *host = (struct clua_host *)lua_touserdata(lua, 1);
    lua_pushlightuserdata(lua, host);
    lua_setfield(lua, LUA_REGISTRYINDEX, "host");
    const luaL_Reg libraries[] = {
        {"", luaopen_base}, {LUA_TABLIBNAME, luaopen_table}, {LUA_STRLIBNAME, luaopen_string}, {LUA_MATHLIBNAME, luaopen_math},
    };
    for (size_t i = 0; i < sizeof libraries / sizeof libraries[0]; i++) {
#if LUA_VERSION_NUM == 501
        lua_pushcfunction(lua, libraries[i].func);
        lua_pushstring(lua, libraries[i].name);
        lua_call(lua, 1, 0);
#else
        luaL_requiref(lua, i == 0 ? LUA_GNAME : libraries[i].name, libraries[i].func, 1);
#endif
    }
#if LUA_VERSION_NUM > 501
    // Servers with a later Lua keep this name of 5.1.
    (void)luaL_dostring(lua, "unpack = table.unpack");
#endif
    const char *const removed[] = {"dofile", "loadfile", "print", "newproxy"};
    for (size_t i = 0; i < sizeof removed / sizeof removed[0]; i++) {
        lua_pushnil(lua);
        lua_setglobal(lua, removed[i]);
    }
    lua_newtable(lua);
    clua_set_function(lua, "call", clua_call);
    clua_set_function(lua, "pcall", clua_pcall);
    clua_set_function(lua, "error_reply", clua_error_reply);
    clua_set_function(lua, "status_reply", clua_status_reply);
    clua_set_function(lua, "sha1hex", clua_sha1hex);
    clua_set_function(lua, "log", clua_log);
    lua_setglobal(lua, "redis");
    lua_pushglobaltable(lua);
    lua_newtable(lua);
    clua_set_function(lua, "__index", clua_unknown_global);
    clua_set_function(lua, "__newindex", clua_new_global);
    lua_setmetatable(lua, -2);
    return 0;
}

// Makes a state for a host, which has to outlive it; `NULL` if there is no memory.
static inline lua_State *clua_open(struct clua_host *host) {
    lua_State *lua = luaL_newstate();
    if (lua == NULL) return NULL;
    if (lua_cpcall(lua, clua_open_protected, host) == 0) return lua;
    lua_close(lua);
    return NULL;
}

static inline void clua_close(lua_State *lua, struct clua_host *host) {
    lua_close(lua);
    free(host->reply.start);
    free(host->result.start);
}

#endif
