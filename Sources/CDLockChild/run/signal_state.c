#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "signal_state.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "numbers.h"

// Reads the signal masks of another process from /proc/PID/status. `dlock` uses them to learn whether its command
// handles or has received a signal. The scans of `dlock`, the keeper and the guard use them to recognize `nohup`,
// and to choose the signal for a shell. A mask that cannot be read gives "unknown", which the `bool` functions report
// as `false`.

/// How the lines of /proc/PID/status begin. A hexadecimal mask follows, whose lowest bit is signal 1.
static const char *const line_prefixes[] = {
    [SIGNALS_BLOCKED] = "\nSigBlk:",
    [SIGNALS_CAUGHT] = "\nSigCgt:",
    [SIGNALS_IGNORED] = "\nSigIgn:",
    [SIGNALS_PENDING] = "\nShdPnd:",
};

/// The part of /proc/PID/status that has the masks; empty if the file cannot be read.
struct status {
    char text[4096];
};

/// How the line after the masks begins.
static const char after_masks[] = "\nCapInh:";

/// More than the length of all lines with masks.
enum { masks_length = 512 };

static void read_status(pid_t pid, struct status *status) {
    status->text[0] = 0;
    int fd = open(dlock_process_path(pid, "status").text, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return;
    }
    // The kernel makes the whole text at the first read, so all parts show the same moment.
    size_t length = 0;
    while (strstr(status->text, after_masks) == NULL) {
        // The list of groups comes before the masks, and can fill the buffer many times.
        if (length == sizeof status->text - 1) {
            memmove(status->text, status->text + length - masks_length, masks_length + 1);
            length = masks_length;
        }
        ssize_t count = read(fd, status->text + length, sizeof status->text - 1 - length);
        if (count <= 0) {
            break;
        }
        length += (size_t)count;
        status->text[length] = 0;
    }
    close(fd);
}

static enum dlock_answer status_has(const struct status *status, enum signal_state state, int signal_number) {
    const char *line = strstr(status->text, line_prefixes[state]);
    if (line == NULL) {
        return dlock_answer_unknown;
    }
    unsigned long long mask = strtoull(line + strlen(line_prefixes[state]), NULL, 16);
    return (mask >> (signal_number - 1) & 1) != 0 ? dlock_answer_yes : dlock_answer_no;
}

enum dlock_answer dlock_signal_state_has(pid_t pid, enum signal_state state, int signal_number) {
    struct status status;
    read_status(pid, &status);
    return status_has(&status, state, signal_number);
}

bool dlock_signal_state_ignores(pid_t pid, int signal_number) {
    return dlock_signal_state_has(pid, SIGNALS_IGNORED, signal_number) == dlock_answer_yes;
}

bool dlock_signal_state_survives(pid_t pid, int signal_number) {
    // A single read, since the process may move the signal from one of these states to another.
    struct status status;
    read_status(pid, &status);
    return status_has(&status, SIGNALS_IGNORED, signal_number) == dlock_answer_yes ||
        status_has(&status, SIGNALS_CAUGHT, signal_number) == dlock_answer_yes ||
        status_has(&status, SIGNALS_BLOCKED, signal_number) == dlock_answer_yes;
}

enum dlock_answer dlock_process_handles(pid_t pid, int signal_number) {
    enum dlock_answer is_caught = dlock_signal_state_has(pid, SIGNALS_CAUGHT, signal_number);
    if (is_caught != dlock_answer_no) {
        return is_caught;
    }
    // The process may have blocked the signal for a moment, while it installs its handler.
    bool is_blocked = dlock_signal_state_has(pid, SIGNALS_BLOCKED, signal_number) == dlock_answer_yes;
    return is_blocked ? dlock_answer_unknown : dlock_answer_no;
}

bool dlock_process_has_pending(pid_t pid, int signal_number) {
    return dlock_signal_state_has(pid, SIGNALS_PENDING, signal_number) == dlock_answer_yes;
}
