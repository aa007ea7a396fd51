#ifndef DLOCK_NUMBERS_H
#define DLOCK_NUMBERS_H

#include <stdbool.h>
#include <sys/types.h>

/// A number of a process in digits.
struct digits {
    char text[16];
};

/// Writes a number that is not negative. Async-signal-safe.
struct digits dlock_digits(pid_t number);

/// A path below /proc.
struct process_path {
    char text[64];
};

/// `/proc/PROCESS/NAME`, for a name of at most 16 characters. Async-signal-safe.
struct process_path dlock_process_path(pid_t process, const char *name);

/// The entry of a descriptor in the folder `fd/` or `fdinfo/` of a process. Async-signal-safe.
struct process_path dlock_descriptor_path(pid_t process, const char *folder, int descriptor);

/// Looks at one entry of a directory whose name is a number.
///
/// @param folder a descriptor of the directory.
/// @param number the name.
/// @param context what was given to ``dlock_each_number``.
/// @return whether to go on.
typedef bool (*number_action)(int folder, const char *number, void *context);

/// Calls `action` for each entry of a directory of /proc whose name is a number, until that returns `false`. Async-signal-safe.
///
/// @return whether the system lists them all, or as many as `action` asked for.
bool dlock_each_number(const char *path, number_action action, void *context);

#endif
