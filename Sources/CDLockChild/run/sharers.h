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
// descriptors /proc hides counts as a sharer if it was one when the hold began. Keepers, of this hold or of another
// one, are never work. Nor is the script around a block `( … ) 9>>FILE`, the rest of the process group, or a process
// that has opened the same path itself, such as a waiter.
//
// So a privileged program, such as `sudo`, is work if it has replaced the script, or descends from the work. One whose
// parent has exited cannot be found, nor can any if /proc is mounted with `hidepid`. The lock is still kept for as long
// as such a process has the descriptor.
//
// An interactive shell is no exception, since nothing tells a person from a script that is fed to a terminal.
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
    /// The front's outermost ancestor with the descriptor. The front's parent, if no ancestor has the descriptor.
    struct process_view script;
    /// The ancestors of the front that have the descriptor, from its parent to the script.
    struct process_view callers[most_ancestors];
    /// 0 if only `dlock hold` itself has the descriptor.
    int caller_count;
};

/// Fills in the script and the other callers. Requires that `front` is set, and that ``BYTE_PROBE`` is locked through
/// the script's descriptor. Returns whether the keeper could end the script on a loss.
bool dlock_sharers_find_script(int proc, struct sharers *sharers);

/// Whether a process is one of the `callers`, and has not replaced its program by `exec` since.
bool dlock_sharers_has_unchanged_caller(const struct sharers *sharers, const struct process_view *view);

/// Scans /proc once, and adds the running work to the record, parents before their children. Returns whether it has
/// added a process; another scan may then find more.
bool dlock_sharers_find(const struct sharers *sharers, struct work_record *record);

#endif
