#include "addressee.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "numbers.h"
#include "process.h"

// Rewrites systemd's `LISTEN_PID` and `WATCHDOG_PID` from the pid of `dlock` to that of its command, which would
// otherwise ignore the sockets and the watchdog. A variable that names another process stays as it is.
//
// The command's pid is known only after the fork, when nothing may be allocated. So `dlock` copies the environment
// before the fork, and the child only fills in its pid.

static const char *const variables[] = {"LISTEN_PID=", "WATCHDOG_PID="};

enum { variable_count = sizeof variables / sizeof variables[0] };

/// Identifies the same process as LISTEN_PID, by an ID that is not known before the child runs. The variable is
/// optional, so it is dropped.
static const char pidfd_id_variable[] = "LISTEN_PIDFDID=";

static bool begins_with(const char *text, const char *beginning) {
    return strncmp(text, beginning, strlen(beginning)) == 0;
}

/// The index of an entry in `variables`, if its value is the pid with which `dlock` was started; otherwise -1.
static int find_variable(const char *entry) {
    for (int i = 0; i < variable_count; i++) {
        if (begins_with(entry, variables[i])) {
            return strtol(entry + strlen(variables[i]), NULL, 10) == dlock_first_number() ? i : -1;
        }
    }
    return -1;
}

int dlock_address_prepare(struct addressed_environment *environment, const char *const *entries) {
    environment->entries = entries;
    environment->copy = NULL;
    size_t count = 0;
    bool is_addressed = false;
    for (; entries[count] != NULL; count++) {
        is_addressed = is_addressed || find_variable(entries[count]) >= 0;
    }
    if (!is_addressed) {
        return 0;
    }
    environment->copy = malloc((count + 1) * sizeof *environment->copy);
    if (environment->copy == NULL) {
        return ENOMEM;
    }
    size_t copied = 0;
    for (size_t i = 0; i < count; i++) {
        int variable = find_variable(entries[i]);
        if (variable >= 0) {
            strcpy(environment->texts[variable], variables[variable]);
            environment->copy[copied++] = environment->texts[variable];
        } else if (!begins_with(entries[i], pidfd_id_variable)) {
            environment->copy[copied++] = entries[i];
        }
    }
    environment->copy[copied] = NULL;
    environment->entries = environment->copy;
    return 0;
}

void dlock_address_here(struct addressed_environment *environment) {
    if (environment->copy == NULL) {
        return;
    }
    struct digits pid = dlock_digits(getpid());
    for (int i = 0; i < variable_count; i++) {
        strcpy(environment->texts[i] + strlen(variables[i]), pid.text);
    }
}
