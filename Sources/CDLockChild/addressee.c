#include "addressee.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "numbers.h"
#include "process.h"

static const char *const variables[] = {"LISTEN_PID=", "WATCHDOG_PID="};

enum { variable_count = sizeof variables / sizeof variables[0] };

/// Names the same process as LISTEN_PID in another way, which cannot be known before the child runs. It is optional.
static const char pidfd_id_variable[] = "LISTEN_PIDFDID=";

static bool begins_with(const char *text, const char *beginning) {
    return strncmp(text, beginning, strlen(beginning)) == 0;
}

/// Which of the variables an entry is, if it has the number of this process; -1 if it is none.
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
