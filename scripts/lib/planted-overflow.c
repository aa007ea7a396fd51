// Lets scripts/sanitizers check that its dlock reports a fault: DLOCK_PLANTED_OVERFLOW makes it read past an allocation.

#include <stdlib.h>

__attribute__((constructor)) static void overflow_if_asked(void) {
    if (getenv("DLOCK_PLANTED_OVERFLOW") == NULL) {
        return;
    }
    // Volatile, so that the optimizer keeps the read.
    char *volatile bytes = calloc(1, 1);
    exit(bytes[1]);
}
