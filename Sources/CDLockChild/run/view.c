#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "view.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "numbers.h"

// Parses the files of one process in /proc, for the scans that find a lock's processes. A process counts as ended only
// if it is gone or a zombie. Any other failure gives `CANNOT_SEE`, so that callers can tell it from an exit.
//
// The guard runs this code after `fork` without `exec`, so nothing here allocates memory.

/// How many fields of /proc/PID/stat lie between the flags and the number of threads.
enum { fields_before_threads = 10 };

/// `PF_FORKNOEXEC` among the flags.
enum { forked_flag = 0x40 };

static bool is_named(const char *name, size_t length, const char *wanted) {
    return length == strlen(wanted) && memcmp(name, wanted, length) == 0;
}

/// Parses `pid (name) state ppid pgrp session tty tpgid flags … threads itrealvalue starttime …`. The name may contain
/// any character, so it ends at the last parenthesis.
static enum liveness parse(const char *text, struct process_view *view) {
    const char *name = strchr(text, '(');
    const char *rest = strrchr(text, ')');
    if (name == NULL || rest == NULL || rest[1] != ' ' || rest[2] == 0) {
        return CANNOT_SEE;
    }
    size_t length = (size_t)(rest - name - 1);
    memset(view->name, 0, sizeof view->name);
    memcpy(view->name, name + 1, length < sizeof view->name ? length : sizeof view->name - 1);
    view->is_guard = is_named(name + 1, length, GUARD_NAME);
    view->is_keeper = is_named(name + 1, length, KEEPER_NAME);
    view->pid = (pid_t)strtol(text, NULL, 10);
    char *next = NULL;
    view->parent = (pid_t)strtol(rest + 3, &next, 10);
    view->group = (pid_t)strtol(next, &next, 10);
    view->session = (pid_t)strtol(next, &next, 10);
    view->terminal = (uint32_t)strtol(next, &next, 10);
    strtol(next, &next, 10);
    view->is_fork = (strtoul(next, &next, 10) & forked_flag) != 0;
    for (int field = 0; field < fields_before_threads; field++) {
        strtoll(next, &next, 10);
    }
    long threads = strtol(next, &next, 10);
    strtoll(next, &next, 10);
    view->start = strtoull(next, &next, 10);
    if (*next != ' ') {
        return CANNOT_SEE;
    }
    char state = rest[2];
    view->is_stopped = state == 'T' || state == 't';
    // A process whose main thread has exited is shown as a zombie, but its other threads still run.
    return state == 'X' || state == 'x' || (state == 'Z' && threads <= 1) ? HAS_ENDED : LIVES;
}

/// Opens a file of a process for reading; `name` begins with a slash. Returns -1 with `errno` set on failure.
static int open_file(int proc, const char *pid_text, const char *name) {
    char path[32];
    size_t length = strlen(pid_text);
    if (length > 12) {
        errno = ENOENT;
        return -1;
    }
    strcpy(path, pid_text);
    strcpy(path + length, name);
    return openat(proc, path, O_RDONLY | O_CLOEXEC);
}

enum liveness dlock_view(int proc, const char *pid_text, struct process_view *view) {
    int fd = open_file(proc, pid_text, "/stat");
    if (fd < 0) {
        return errno == ENOENT || errno == ESRCH ? HAS_ENDED : CANNOT_SEE;
    }
    char text[512];
    ssize_t count = read(fd, text, sizeof text - 1);
    int error = errno;
    close(fd);
    if (count < 0) {
        return error == ESRCH ? HAS_ENDED : CANNOT_SEE;
    }
    text[count] = 0;
    return parse(text, view);
}

bool dlock_environment_has(int proc, const char *pid_text, const char *text) {
    int fd = open_file(proc, pid_text, "/environ");
    if (fd < 0) {
        return false;
    }
    size_t length = strlen(text);
    char buffer[4096];
    size_t kept = 0;
    bool has_found = false;
    ssize_t count;
    while (!has_found && (count = read(fd, buffer + kept, sizeof buffer - kept)) > 0) {
        size_t end = kept + (size_t)count;
        has_found = memmem(buffer, end, text, length) != NULL;
        // Keep the tail, since a match may span two reads.
        kept = end < length ? end : length - 1;
        memmove(buffer, buffer + end - kept, kept);
    }
    close(fd);
    return has_found;
}

enum liveness dlock_view_pid(int proc, pid_t pid, struct process_view *view) {
    return dlock_view(proc, dlock_digits(pid).text, view);
}

bool dlock_process_hides_descriptors(pid_t pid) {
    // Reading this link needs the same permission as the files in `fdinfo`. Listing that folder would prove nothing,
    // since some kernels allow it without the permission.
    char start;
    return readlink(dlock_process_path(pid, "exe").text, &start, sizeof start) < 0;
}

int dlock_proc_open(void) {
    return open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}
