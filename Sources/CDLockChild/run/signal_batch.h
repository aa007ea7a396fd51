#ifndef DLOCK_SIGNAL_BATCH_H
#define DLOCK_SIGNAL_BATCH_H

#include <stdbool.h>

#include "pipes.h"
#include "record.h"

// Sends signals to several processes in one system call, so that only microseconds lie between them. With a
// kill(2) for each, the first process may run to its end before the sender is scheduled again.
//
// All functions are async-signal-safe. They need Linux; elsewhere no batch can be opened.

enum { most_batched_signals = 128 };

struct signal_batch {
    struct pipe_ends trigger;
    /// One reader of `trigger` for each signal, in the order in which they were added.
    int readers[most_batched_signals];
    int count;
};

/// Makes an empty batch. Returns whether that has succeeded.
bool dlock_signal_batch_open(struct signal_batch *batch);

/// Adds a signal for the process of an entry. It is dropped if the process has ended. Returns `false` if the batch is
/// full or has been sent, if no descriptor is left, or if the signal would not reach that process. `proc` is a
/// descriptor of /proc.
bool dlock_signal_batch_add(struct signal_batch *batch, int proc, struct worker *worker, int signal_number);

/// Sends the signals in their order, and closes the batch. A further call does nothing.
void dlock_signal_batch_send(struct signal_batch *batch);

#endif
