#include "CDLockChild.h"

// Gives `dlock --version` the commit that the program was built from. The linker supplies the value, and not the
// compiler, so that a new commit recompiles nothing.

#ifdef __ELF__

/// A symbol without storage, which must never be read. scripts/build-release sets its address to the first seven
/// hexadecimal digits of the commit (`--defsym`). In other builds the weak symbol is undefined, and its address is 0.
extern const char dlock_commit __attribute__((weak));

uint32_t dlock_built_commit(void) { return (uint32_t)(uintptr_t)&dlock_commit; }

#else

uint32_t dlock_built_commit(void) { return 0; }

#endif
