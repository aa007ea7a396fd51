#ifndef DLOCK_SHARERS_H
#define DLOCK_SHARERS_H

#include <stdbool.h>

#include "handle.h"
#include "record.h"
#include "view.h"

// What belongs to the work under `dlock hold` is decided here and nowhere else: the processes that share the script's open file
// description, and their descendants. A process that hides its descriptors counts as sharing it if it did so when the hold began, or is
// a job of an interactive shell that does. These do not belong to the work:
//
// * keepers, of this hold or of another one;
// * an interactive shell that is older than the hold;
// * if such a shell has the descriptor: its jobs from before the hold, except the one that took it, and those from after the loss.
//
// All functions are async-signal-safe.

/// Limits each walk to the ancestors: numbers that are reused meanwhile could form a cycle.
enum { most_ancestors = 256 };

/// What is known of a hold's processes when it begins.
struct sharers {
    /// The keeper's own description of the file.
    struct handle handle;
    /// The number of the descriptor in the script.
    int descriptor;
    /// The `dlock hold` that the script has started.
    struct process_view front;
    /// Its outermost ancestor with the descriptor, or the nearest interactive one. Its parent, if none has the descriptor.
    struct process_view script;
    /// The child of the script that is the front, or an ancestor of it.
    struct process_view job;
    /// Whether the script is an interactive shell.
    bool is_at_prompt;
    /// The ancestors of the front that have the descriptor, from its parent to the script.
    struct process_view callers[most_ancestors];
    /// 0 if only `dlock hold` itself has the descriptor.
    int caller_count;
};

/// Finds the script and the other callers, while ``BYTE_PROBE`` is locked. Returns whether the script could be ended on a loss.
bool dlock_sharers_find_script(int proc, struct sharers *sharers);

/// What a look at all processes has shown.
struct sharers_found {
    bool has_new_work;
    /// Whether a process that is no work has the descriptor.
    bool has_bystander;
};

/// Adds the work that runs now to the record, parents before their children.
struct sharers_found dlock_sharers_find(const struct sharers *sharers, struct work_record *record);

#endif
