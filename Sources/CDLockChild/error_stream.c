#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "error_stream.h"

#include <fcntl.h>
#include <poll.h>
#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "descriptors.h"
#include "handle.h"
#include "numbers.h"
#include "pipes.h"

static int parked = -1;
static bool is_reference;

/// -1 if the pipe could not be opened again, as that of another user.
static int refer_to_pipe(void) {
#ifdef __linux__
    if (access("/proc/self/fd/2", W_OK) == 0) {
        return dlock_descriptor_reopen(STDERR_FILENO, O_PATH);
    }
#endif
    return -1;
}

/// Whether standard error can stay open without keeping the script waiting, or a hold alive.
static bool may_stay_open(const struct stat *own, pid_t script) {
    if (!S_ISFIFO(own->st_mode) && !S_ISSOCK(own->st_mode)) {
        return dlock_handle_find(STDERR_FILENO) == 0;
    }
    struct stat of_script;
    if (stat(dlock_descriptor_path(script, "fd/", STDERR_FILENO).text, &of_script) != 0) {
        return false;
    }
    return own->st_dev == of_script.st_dev && own->st_ino == of_script.st_ino;
}

void dlock_error_stream_park(pid_t script, int null) {
    struct stat own = {0};
    fstat(STDERR_FILENO, &own);
    parked = S_ISFIFO(own.st_mode) ? refer_to_pipe() : -1;
    is_reference = parked >= 0;
    if (!is_reference && may_stay_open(&own, script)) {
        parked = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
    } else {
        dup2(null, STDERR_FILENO);
    }
}

int dlock_error_stream_descriptor(void) {
    return parked;
}

static int open_stream(void) {
    return is_reference ? dlock_descriptor_reopen(parked, O_WRONLY | O_NONBLOCK) : dup(parked);
}

void dlock_error_stream_restore(void) {
    int stream = open_stream();
    if (stream >= 0) {
        dup2(stream, STDERR_FILENO);
        close(stream);
    }
}

void dlock_error_stream_write(const char *text) {
    struct pollfd stream = {open_stream(), POLLOUT, 0};
    if (poll(&stream, 1, 0) == 1) {
        write_message(stream.fd, text, strlen(text));
    }
    close_end(&stream.fd);
}
