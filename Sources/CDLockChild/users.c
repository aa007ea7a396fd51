#include "CDLockChild.h"

/// The answer with a shared C library. The static dlock replaces it: see scripts/lib/static-libc.c.
__attribute__((weak)) bool dlock_can_look_up_user(uint32_t user) {
    (void)user;
    return true;
}
