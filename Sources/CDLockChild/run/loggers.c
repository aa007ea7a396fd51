#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "loggers.h"

#include <sys/stat.h>
#include <unistd.h>

#include "numbers.h"

// Flags the "loggers" among the processes of a lost `dlock hold`: those whose standard input is the pipe on the
// script's standard error, and their descendants. A logger must get no TERM, or the script's cleanup would die of
// SIGPIPE at its first message. The keeper or its guard runs this code just before it sends TERM.

/// Whether a descriptor of a process is a pipe. If so, `pipe` identifies it.
static bool find_pipe(pid_t pid, int descriptor, struct stat *pipe) {
    return stat(dlock_descriptor_path(pid, "fd/", descriptor).text, pipe) == 0 && S_ISFIFO(pipe->st_mode);
}

static bool has_pipe(pid_t pid, int descriptor, const struct stat *wanted) {
    struct stat pipe;
    return find_pipe(pid, descriptor, &pipe) && pipe.st_dev == wanted->st_dev && pipe.st_ino == wanted->st_ino;
}

/// Whether a process reads the standard error of a caller: the script, or a process between it and `dlock hold`.
static bool reads_errors_of_caller(const struct sharers *sharers, pid_t pid) {
    struct stat input;
    if (!find_pipe(pid, STDIN_FILENO, &input)) {
        return false;
    }
    for (int i = 0; i < sharers->caller_count; i++) {
        if (has_pipe(sharers->callers[i].pid, STDERR_FILENO, &input)) {
            return true;
        }
    }
    return false;
}

/// Searches only the earlier entries, since a parent comes before its children in the record.
static bool is_child_of_logger(struct work_record *record, uint32_t index) {
    for (uint32_t i = 0; i < index; i++) {
        struct worker *earlier = &record->workers[i];
        if (atomic_load(&earlier->pid) == record->workers[index].parent) {
            return atomic_load(&earlier->is_logger);
        }
    }
    return false;
}

void dlock_loggers_spare(const struct sharers *sharers, struct work_record *record) {
    for (uint32_t i = 0; i < dlock_record_count(record); i++) {
        struct worker *worker = &record->workers[i];
        if (is_child_of_logger(record, i) || reads_errors_of_caller(sharers, atomic_load(&worker->pid))) {
            atomic_store(&worker->is_logger, true);
        }
    }
}
