#include "title.h"

#include <stddef.h>
#include <string.h>

#include "CDLockChild.h"

// Replaces the command line of this process by overwriting its `argv` strings, like setproctitle(3). Guards, and both
// processes of `dlock hold`, do that so that `pgrep -f` and `pkill -f` do not match them by the arguments of `dlock`.
// Nothing is written beyond the original arguments, so a longer title is truncated.

/// The address of the null character after the last argument. The first call must precede any change of the arguments.
static char *end_of_arguments(char *const *arguments, int count) {
    static char *end;
    if (end == NULL) {
        end = arguments[count - 1] + strlen(arguments[count - 1]);
    }
    return end;
}

void dlock_title_set(const char *title) {
    int count;
    char *const *arguments = (char *const *)dlock_arguments(&count);
    if (arguments == NULL || count == 0) {
        return;
    }
    // The kernel has stored the arguments contiguously.
    char *first = arguments[0];
    char *end = end_of_arguments(arguments, count);
    size_t room = (size_t)(end - first);
    memset(first, 0, room);
    if (room > 1) {
        size_t length = strlen(title);
        memcpy(first, title, length < room ? length : room - 1);
    }
    // If the last byte is not null, Linux shows only the first string, without the padding of null characters.
    *end = ' ';
}

/// Where the password of `scheme://user:password@host` begins; NULL if there is none.
static char *password_before_host(char *text) {
    for (char *mark = strstr(text, "://"); mark != NULL; mark = strstr(mark + 1, "://")) {
        char *user = mark + strlen("://");
        char *colon = user + strcspn(user, ":/");
        if (*colon == ':' && colon[strcspn(colon, "@/")] == '@') {
            return colon + 1;
        }
    }
    return NULL;
}

/// Where the value of `password=` begins, in a query or among libpq's keywords; NULL if there is none.
static char *password_option(char *text) {
    for (char *name = strstr(text, "password"); name != NULL; name = strstr(name + 1, "password")) {
        char *sign = name + strlen("password");
        sign += strspn(sign, " \t\r\n");
        if (*sign == '=') {
            return sign + 1;
        }
    }
    return NULL;
}

/// Overwrites the rest of an argument: in a malformed URL, nothing shows where the password ends.
static void overwrite_from(char *password) {
    if (password != NULL) {
        memset(password, 'x', strlen(password));
    }
}

void dlock_arguments_hide_passwords(void) {
    int count;
    char **arguments = (char **)dlock_arguments(&count);
    if (arguments == NULL || count == 0) {
        return;
    }
    end_of_arguments(arguments, count);
    for (int index = 1; index < count; index++) {
        char *before_host = password_before_host(arguments[index]);
        char *option = password_option(arguments[index]);
        char *copy = before_host != NULL || option != NULL ? strdup(arguments[index]) : NULL;
        if (copy != NULL) {
            arguments[index] = copy;
            overwrite_from(before_host);
            overwrite_from(option);
        }
    }
}
