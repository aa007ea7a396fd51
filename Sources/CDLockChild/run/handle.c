#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "handle.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "CDLockHold.h"
#include "numbers.h"

// Takes, tests and finds the byte-range locks through which the processes of `dlock hold --fd` communicate: the keeper,
// which holds the real lock in the background, its guard, and `dlock release --fd`. The locks lie far beyond the end of
// the script's file. Each belongs to an open file description, so the kernel drops it at the last close, and
// /proc/PID/fdinfo shows it for every process that shares the description.
//
// A failed system call must never pass for a free byte, since the keeper would then release the lock under a running
// script.

/// The bases of all holds lie in `first_base..<2 * first_base`, at multiples of `bytes_of_hold`.
static const int64_t first_base = (int64_t)1 << 61;

enum { bytes_of_hold = 16 };

/// Makes ``find_lock`` accept the ``BYTE_WANTED`` of any hold.
enum { any_base = 0 };

/// Limits the search through all locks of a file.
enum { most_queries = 1024 };

enum operation { TRY, WAIT, TEST };

int64_t dlock_handle_base(uint64_t random) {
    return first_base + (int64_t)(random >> 8) * bytes_of_hold;
}

/// Locks, unlocks or tests one byte. Returns 0 or an `errno` value; `EAGAIN` if the byte is locked through another
/// description.
static int operate(struct handle handle, enum handle_byte byte, enum operation operation, short type) {
    // A wait also locks the unused next byte. By that length, ``is_releasing`` tells a keeper whose wait has ended from
    // a script that still has the byte.
    off_t length = operation == WAIT || type == F_UNLCK ? 2 : 1;
    struct flock range = {.l_type = type, .l_whence = SEEK_SET, .l_start = handle.base + byte, .l_len = length};
#ifdef __linux__
    const int commands[] = {[TRY] = F_OFD_SETLK, [WAIT] = F_OFD_SETLKW, [TEST] = F_OFD_GETLK};
    if (fcntl(handle.descriptor, commands[operation], &range) != 0) {
        return errno;
    }
    return operation == TEST && range.l_type != F_UNLCK ? EAGAIN : 0;
#else
    (void)range;
    (void)operation;
    return ENOSYS;
#endif
}

int dlock_handle_lock(struct handle handle, enum handle_byte byte) {
    return operate(handle, byte, TRY, F_WRLCK);
}

int dlock_handle_unlock(struct handle handle, enum handle_byte byte) {
    return operate(handle, byte, TRY, F_UNLCK);
}

bool dlock_handle_is_locked(struct handle handle, enum handle_byte byte) {
    return operate(handle, byte, TEST, F_WRLCK) != 0;
}

static void lock_when_free(struct handle handle, enum handle_byte byte) {
    // Retry after a failure, such as a lack of memory: returning would signal that the script has ended.
    while (operate(handle, byte, WAIT, F_WRLCK) != 0) {
        poll(NULL, 0, 50);
    }
}

void dlock_handle_await(struct handle handle, enum handle_byte byte) {
    lock_when_free(handle, byte);
    dlock_handle_unlock(handle, byte);
}

/// A range below those of all holds. Its ``BYTE_KEPT`` is the mutex that lets one keeper at a time take a descriptor.
static struct handle common_bytes(int descriptor) {
    return (struct handle){descriptor, first_base - bytes_of_hold};
}

void dlock_handle_begin_binding(int descriptor) {
    lock_when_free(common_bytes(descriptor), BYTE_KEPT);
}

void dlock_handle_end_binding(int descriptor) {
    dlock_handle_unlock(common_bytes(descriptor), BYTE_KEPT);
}

/// Any lock of another description in `start..<end`; its length is 0 if there is none.
static struct flock find_range(int descriptor, int64_t start, int64_t end) {
#ifdef __linux__
    struct flock range = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = start, .l_len = end - start};
    if (start < end && fcntl(descriptor, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK) {
        return range;
    }
#else
    (void)descriptor;
    (void)start;
    (void)end;
#endif
    return (struct flock){.l_len = 0};
}

/// Whether a hold was granted, and its script has given up ``BYTE_WANTED``, but the keeper has not released the lock
/// yet.
static bool is_releasing(struct handle handle) {
    int64_t wanted = handle.base + BYTE_WANTED;
    // BYTE_GRANTED is read first, since a keeper locks it last.
    return dlock_handle_is_locked(handle, BYTE_GRANTED) && find_range(handle.descriptor, wanted, wanted + 1).l_len != 1;
}

/// Whether any hold in `start..<end` is being released. The kernel reports only one lock in a range, so the search
/// continues on both sides of that hold.
static bool has_release_between(int descriptor, int64_t start, int64_t end, int *queries) {
    struct flock range = find_range(descriptor, start, end);
    if (range.l_len == 0 || ++*queries > most_queries) {
        return false;
    }
    struct handle found = {descriptor, range.l_start - range.l_start % bytes_of_hold};
    if (is_releasing(found) || has_release_between(descriptor, start, found.base, queries)) {
        return true;
    }
    return has_release_between(descriptor, found.base + bytes_of_hold, end, queries);
}

bool dlock_handle_has_release(int descriptor) {
    int queries = 0;
    return has_release_between(descriptor, first_base, 2 * first_base, &queries);
}

/// Parses `lock:\t1: OFDLCK ADVISORY  WRITE -1 fe:00:12 FIRST LAST`. Returns the offset, or -1 unless the line is such
/// a lock on one byte.
static int64_t locked_offset(char *line) {
    if (strncmp(line, "lock:", sizeof "lock:" - 1) != 0 || strstr(line, " OFDLCK ") == NULL) {
        return -1;
    }
    char *last = strrchr(line, ' ');
    *last = 0;
    char *first = strrchr(line, ' ');
    return strcmp(first + 1, last + 1) == 0 ? strtoll(first + 1, NULL, 10) : -1;
}

/// Searches a file of /proc/PID/fdinfo for a lock at the offset `wanted`. Returns the offset, or 0.
static int64_t find_lock(int folder, const char *path, int64_t wanted) {
    int file = openat(folder, path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return 0;
    }
    char text[4096];
    ssize_t count = read(file, text, sizeof text - 1);
    close(file);
    text[count > 0 ? count : 0] = 0;
    char *end;
    for (char *line = text; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        *end = 0;
        int64_t offset = locked_offset(line);
        bool is_base = offset >= first_base && offset < 2 * first_base && offset % bytes_of_hold == 0;
        if (wanted == any_base ? is_base : offset == wanted) {
            return offset;
        }
    }
    return 0;
}

int64_t dlock_handle_find(int descriptor) {
    return find_lock(AT_FDCWD, dlock_descriptor_path(getpid(), "fdinfo/", descriptor).text, any_base);
}

bool dlock_descriptor_has_lock(pid_t pid, int descriptor, int64_t offset) {
    return find_lock(AT_FDCWD, dlock_descriptor_path(pid, "fdinfo/", descriptor).text, offset) != 0;
}

struct lock_search {
    int64_t offset;
    bool has_found;
};

static bool search_descriptor(int folder, const char *fd_text, void *context) {
    struct lock_search *search = context;
    search->has_found = find_lock(folder, fd_text, search->offset) != 0;
    return !search->has_found;
}

bool dlock_process_has_lock(pid_t pid, int64_t offset) {
    struct lock_search search = {offset, false};
    dlock_each_number(dlock_process_path(pid, "fdinfo").text, search_descriptor, &search);
    return search.has_found;
}

bool dlock_hold_is_shared_with(pid_t pid, int64_t offset) {
    return dlock_process_has_lock(pid, offset);
}
