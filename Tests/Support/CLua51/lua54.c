// The host of CLua51.h on Lua 5.4, as Dragonfly and Garnet have it. One program cannot link both versions, so the tests compile
// this file into a library and load that.
#include <lua5.4/lauxlib.h>
#include <lua5.4/lua.h>
#include <lua5.4/lualib.h>

static int lua_cpcall(lua_State *lua, lua_CFunction function, void *data) {
    lua_pushcfunction(lua, function);
    lua_pushlightuserdata(lua, data);
    return lua_pcall(lua, 1, 0, 0);
}

#include "CLua51.h"

lua_State *host_open(struct clua_host *host) { return clua_open(host); }
void host_close(lua_State *lua, struct clua_host *host) { clua_close(lua, host); }
int host_compile(lua_State *lua, struct clua_request *request) { return clua_compile(lua, request); }
void host_run(lua_State *lua, struct clua_request *request, long budget) { clua_run(lua, request, budget); }
