#ifndef DLOCK_GROUP_H
#define DLOCK_GROUP_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

/// A process group that is named by its leader, so that the number cannot come to mean another group meanwhile.
struct process_group {
    /// The number of the group, and of its leader.
    pid_t number;
    /// A descriptor of the leader (pidfd_open(2)), or -1 where the system has none.
    int leader;
};

/// For work without a group of its own. No process has this number, whereas 0 and -1 would mean many to kill(2).
static const struct process_group no_group = {INT_MAX, -1};

/// Opens a descriptor of a process; -1 where the system has none. It closes on `exec`. Async-signal-safe.
int dlock_process_open(pid_t pid);

/// Sends a signal to a process, or only looks whether there is one if it is 0; 0 or an `errno` value. Async-signal-safe.
///
/// @param descriptor what ``dlock_process_open`` has returned.
/// @param number the number of the process, for systems without such descriptors.
int dlock_process_signal(int descriptor, pid_t number, int signal_number);

/// Sends `signal_number` to every member of the group that may be sent one, or only checks for members if it is 0.
///
/// Where the kernel can (Linux 6.9) the leader's descriptor names the group; elsewhere nothing is sent once another process
/// has got the number of the leader. Async-signal-safe.
///
/// @return 0, or an `errno` value: `ESRCH` if the group has no members, `EPERM` if it has none that may be sent a signal.
int dlock_group_signal(struct process_group group, int signal_number);

/// Whether all members of the group have ended, reaped or not.
///
/// A member that cannot be seen lives: without /proc, or where /proc hides the processes of others, zombies cannot be told from
/// the living, and every member counts. Async-signal-safe.
bool dlock_group_has_ended(struct process_group group);

/// Whether the system shows all processes, so that zombies can be told from the living. Async-signal-safe.
bool dlock_processes_are_visible(void);

#endif
