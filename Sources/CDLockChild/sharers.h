#ifndef DLOCK_SHARERS_H
#define DLOCK_SHARERS_H

#include <stdbool.h>

#include "handle.h"
#include "record.h"
#include "view.h"

// Decides which processes are the "work" under `dlock hold`, and have to end if the lock is lost. The keeper, which
// holds the lock in the background, and its guard both use this definition.
//
// The work is the "sharers", which have the script's open file description, and their descendants. A process whose
// descriptors /proc hides counts as a sharer if it was one when the hold began, or is a job of an interactive shell
// that is one. These "bystanders" are never work:
//
// * keepers, of this hold or of another one;
// * an interactive shell that is older than the hold;
// * if such a shell has the descriptor: its jobs from before the hold, except the one that took the hold, and its jobs
//   from after the loss.
//
// All functions are async-signal-safe.

/// Limits each walk up the process tree: pids that are reused during the walk could form a cycle.
enum { most_ancestors = 256 };

/// What is known of a hold's processes when it begins.
struct sharers {
    /// The keeper's own open file description of the script's file.
    struct handle handle;
    /// The descriptor that the script has passed with `--fd`.
    int descriptor;
    /// The front: the `dlock hold` process that the script has started and waits for.
    struct process_view front;
    /// The front's outermost ancestor with the descriptor, or the nearest interactive one. The front's parent, if no
    /// ancestor has the descriptor.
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

/// Fills in the script and the other callers. Requires that `front` is set, and that ``BYTE_PROBE`` is locked through
/// the script's descriptor. Returns whether the keeper could end the script on a loss.
bool dlock_sharers_find_script(int proc, struct sharers *sharers);

/// The result of one scan of /proc.
struct sharers_found {
    bool has_new_work;
    /// Whether a process that is not work has the descriptor.
    bool has_bystander;
};

/// Scans /proc once, and adds the running work to the record, parents before their children.
struct sharers_found dlock_sharers_find(const struct sharers *sharers, struct work_record *record);

#endif
