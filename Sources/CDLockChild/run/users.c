#include "CDLockChild.h"

// Tells `dlock` whether it can trust `getpwuid_r`. The default lock folder depends on the user's home, and programs
// that disagreed about the home would not exclude each other.

/// A shared C library asks all of the system's user databases, so the answer is always yes. The static `dlock` reads
/// only /etc/passwd, and overrides this weak symbol in scripts/lib/static-users.c.
__attribute__((weak)) bool dlock_can_look_up_user(uint32_t user) {
    (void)user;
    return true;
}
