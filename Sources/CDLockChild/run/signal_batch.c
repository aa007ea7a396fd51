#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "signal_batch.h"

#include <sys/stat.h>

#include "descriptors.h"
#include "numbers.h"

// A reader of a pipe can name a process and a signal, which the kernel sends when data arrives (`O_ASYNC`). So a single
// write to a pipe with many such readers sends many signals.

bool dlock_signal_batch_open(struct signal_batch *batch) {
    batch->trigger = (struct pipe_ends){-1, -1};
    batch->count = 0;
#ifdef __linux__
    return open_pipe(&batch->trigger, true) == 0;
#else
    return false;
#endif
}

static bool set_receiver(int reader, pid_t pid, int signal_number) {
#ifdef __linux__
    return fcntl(reader, F_SETOWN, pid) == 0 && fcntl(reader, F_SETSIG, signal_number) == 0;
#else
    (void)reader;
    (void)pid;
    (void)signal_number;
    return false;
#endif
}

/// The kernel silently drops such a signal unless it comes from the same user, or from the host's root, who owns /proc.
/// The root of a user namespace does not count, although it may use kill(2).
static bool can_reach(int proc, pid_t pid) {
    struct stat status;
    if (geteuid() == 0 && fstat(proc, &status) == 0 && status.st_uid == 0) {
        return true;
    }
    return stat(dlock_process_path(pid, "").text, &status) == 0 && status.st_uid == geteuid();
}

bool dlock_signal_batch_add(struct signal_batch *batch, int proc, struct worker *worker, int signal_number) {
    if (batch->trigger.reading < 0 || batch->count == most_batched_signals) {
        return false;
    }
    if (!can_reach(proc, atomic_load(&worker->pid))) {
        return false;
    }
    int reader = dlock_descriptor_reopen(batch->trigger.reading, O_RDONLY | O_NONBLOCK);
    if (reader < 0) {
        return false;
    }
    // Check the start time after naming the receiver. If it matches, the reader refers to the recorded process.
    struct process_view view;
    if (!set_receiver(reader, atomic_load(&worker->pid), signal_number) || !dlock_worker_lives(proc, worker, &view)) {
        close(reader);
        return !dlock_worker_lives(proc, worker, &view);
    }
    batch->readers[batch->count++] = reader;
    return true;
}

void dlock_signal_batch_send(struct signal_batch *batch) {
    if (batch->trigger.writing < 0) {
        return;
    }
    // The kernel begins with the reader that was enabled last.
    for (int i = batch->count - 1; i >= 0; i--) {
        fcntl(batch->readers[i], F_SETFL, O_ASYNC);
    }
    write_message(batch->trigger.writing, "", 1);
    // Disable all readers before closing any, since a close can send the signals of the others again.
    for (int i = 0; i < batch->count; i++) {
        fcntl(batch->readers[i], F_SETFL, 0);
    }
    for (int i = 0; i < batch->count; i++) {
        close(batch->readers[i]);
    }
    close_pipe(&batch->trigger);
}
