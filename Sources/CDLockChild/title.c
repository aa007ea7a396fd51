#include "title.h"

#include <stddef.h>
#include <string.h>

#include "CDLockChild.h"

/// The null character after the last argument. It is remembered, since the first title overwrites it.
static char *end;

void dlock_title_set(const char *title) {
    int count;
    char *const *arguments = (char *const *)dlock_arguments(&count);
    if (arguments == NULL || count == 0) {
        return;
    }
    // The arguments lie one behind the other.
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
    // Where the last character is not null, Linux takes the first string for the whole command line (setproctitle).
    *end = ' ';
}
