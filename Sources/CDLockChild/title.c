#include "title.h"

#include <stddef.h>
#include <string.h>

#include "CDLockChild.h"

// Replaces the command line of this process by overwriting its `argv` strings, like setproctitle(3). Guards, and both
// processes of `dlock hold`, do that so that `pgrep -f` and `pkill -f` do not match them by the arguments of `dlock`.
// Nothing is written beyond the original arguments, so a longer title is truncated.

/// The address of the null character after the last argument. Saved at the first call, which destroys the arguments.
static char *end;

void dlock_title_set(const char *title) {
    int count;
    char *const *arguments = (char *const *)dlock_arguments(&count);
    if (arguments == NULL || count == 0) {
        return;
    }
    // The kernel has stored the arguments contiguously.
    char *first = arguments[0];
    if (end == NULL) {
        end = arguments[count - 1] + strlen(arguments[count - 1]);
    }
    size_t room = (size_t)(end - first);
    memset(first, 0, room);
    if (room > 1) {
        size_t length = strlen(title);
        memcpy(first, title, length < room ? length : room - 1);
    }
    // If the last byte is not null, Linux shows only the first string, without the padding of null characters.
    *end = ' ';
}
