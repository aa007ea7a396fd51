#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "error_stream.h"

#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "CDLockChild.h"
#include "descriptors.h"
#include "handle.h"
#include "numbers.h"
#include "pipes.h"

// Lets the keeper of `dlock hold` and its guard report errors from the background, without keeping the reader of their
// standard error waiting for end of file. In `$(dlock hold … 2>&1)` the script itself is that reader, and would hang.
//
// So standard error is "parked": moved off descriptor 2, and if possible kept only as an `O_PATH` reference that is
// reopened for each message. Where a stream could block the script or prolong a hold, messages are dropped.

/// How standard error is kept.
enum parking {
    /// Still on descriptor 2: this process is no keeper, or still waits for the lock.
    NOT_PARKED,
    /// As an `O_PATH` reference to a pipe or terminal, which does not count as a writer.
    REFERENCE,
    /// As an open copy of a pipe, socket or terminal. Its reader waits, so the copy is dropped when the script exits.
    AWAITED_COPY,
    /// As a copy for which no reader waits, such as one of a file.
    COPY,
    /// Not at all: messages are discarded.
    DROPPED,
};

static _Atomic enum parking parking = NOT_PARKED;
static int parked_descriptor = -1;

/// Reopens a pipe or terminal, without waiting for a reader, and without making it the controlling terminal.
static int reopen(int descriptor) {
    return dlock_descriptor_reopen(descriptor, O_WRONLY | O_NONBLOCK | O_NOCTTY);
}

/// Returns an `O_PATH` reference to standard error; -1 if the stream cannot be reopened, like a socket or another
/// user's pipe.
static int make_reference(void) {
#ifdef __linux__
    int trial = reopen(STDERR_FILENO);
    if (trial >= 0) {
        close(trial);
        return dlock_descriptor_reopen(STDERR_FILENO, O_PATH);
    }
#endif
    return -1;
}

/// Whether an open copy of standard error is harmless. A file is, unless it carries a hold, which the copy would keep
/// alive. A pipe or socket is only if it is the script's own standard error, since the script may be reading any other.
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

static enum parking park(pid_t script) {
    struct stat own = {0};
    fstat(STDERR_FILENO, &own);
    bool has_reader = S_ISFIFO(own.st_mode) || S_ISSOCK(own.st_mode) || isatty(STDERR_FILENO);
    parked_descriptor = has_reader ? make_reference() : -1;
    if (parked_descriptor >= 0) {
        return REFERENCE;
    }
    parked_descriptor = may_stay_open(&own, script) ? fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0) : -1;
    if (parked_descriptor < 0) {
        return DROPPED;
    }
    return has_reader ? AWAITED_COPY : COPY;
}

void dlock_error_stream_park(pid_t script, int null) {
    atomic_store(&parking, park(script));
    dup2(null, STDERR_FILENO);
}

int dlock_error_stream_descriptor(void) {
    return parked_descriptor;
}

bool dlock_error_stream_keeps_reader_waiting(void) {
    return atomic_load(&parking) == AWAITED_COPY;
}

void dlock_error_stream_drop(void) {
    if (!dlock_error_stream_keeps_reader_waiting()) {
        return;
    }
    atomic_store(&parking, DROPPED);
    // Replace the descriptor instead of closing it: another thread may be about to copy it, and must not get an
    // unrelated file.
    int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    dup2(null, parked_descriptor);
    close_end(&null);
}

static int open_reference(void) {
    int stream = reopen(parked_descriptor);
    // A write to a terminal blocks, so that after Ctrl-S the message waits for Ctrl-Q. A pipe stays non-blocking: a
    // full one may never be read, so the message is dropped.
    if (stream >= 0 && isatty(stream)) {
        fcntl(stream, F_SETFL, 0);
    }
    return stream;
}

int dlock_error_stream_open(void) {
    switch (atomic_load(&parking)) {
    case NOT_PARKED:
        return STDERR_FILENO;
    case REFERENCE:
        return open_reference();
    case AWAITED_COPY:
    case COPY:
        return fcntl(parked_descriptor, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    case DROPPED:
        break;
    }
    return -1;
}

void dlock_error_stream_write(const char *text) {
    struct pollfd stream = {dlock_error_stream_open(), POLLOUT, 0};
    if (poll(&stream, 1, 0) == 1) {
        write_message(stream.fd, text, strlen(text));
    }
    close_end(&stream.fd);
}
