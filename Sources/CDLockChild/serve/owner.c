#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#if defined(__linux__)
#include <sys/socket.h>
#include <sys/vfs.h>
#endif

#include "CDLockChild.h"
#include "../run/descriptors.h"
#include "../run/group.h"
#include "../run/guard.h"
#include "../run/heir.h"
#include "../run/pipes.h"
#include "../run/shell.h"

// `dlock serve` holds locks for another process, its "owner", which sends requests to its standard input. This file
// reads that input, and reports the end as soon as the input closes or the owner dies. The owner is watched through a
// pidfd, or polled where there is none.
//
// The file also has the guard of `dlock serve`: a forked process that keeps the file store's kernel locks until that
// same end, if `dlock serve` is killed first.

enum { pause_milliseconds = 100, no_timeout = -1 };

// The peer of a socket can end its writing alone, with shutdown(2). Linux has a separate event for that.
#if defined(__linux__)
enum { hang_up = POLLHUP | POLLRDHUP };
#else
enum { hang_up = POLLHUP };
#endif

enum owner_event { NO_EVENT, INPUT_CHANGED, INPUT_CLOSED, OWNER_DIED };

struct dlock_owner dlock_owner_watch(pid_t pid) {
    // Leave the owner's session: this process must survive a KILL to the owner's group, to release the locks.
    if (!isatty(STDIN_FILENO)) {
        setsid();
    }
    return (struct dlock_owner){pid, dlock_process_open(pid), pid == getppid()};
}

void dlock_owner_name(struct dlock_owner owner, char *name, size_t size) {
    dlock_shell_script_name(owner.pid, name, size);
}

/// Whether the owner has a pid but no pidfd, so that poll(2) cannot report its death.
static bool needs_polling(struct dlock_owner owner) {
    return owner.descriptor < 0 && owner.pid > 0;
}

static bool is_gone(struct dlock_owner owner) {
    // Prefer getppid(2), which changes when the owner dies. kill(2) still succeeds for a zombie.
    if (owner.is_parent) {
        return getppid() != owner.pid;
    }
    return kill(owner.pid, 0) != 0 && errno == ESRCH;
}

static enum owner_event await_event(struct dlock_owner owner, short input_events, int timeout) {
    struct pollfd watched[] = {{STDIN_FILENO, input_events, 0}, {owner.descriptor, POLLIN, 0}};
    poll(watched, sizeof watched / sizeof watched[0], timeout);
    if (watched[1].revents != 0 || (needs_polling(owner) && is_gone(owner))) {
        return OWNER_DIED;
    }
    if ((watched[0].revents & (hang_up | POLLERR | POLLNVAL)) != 0) {
        return INPUT_CLOSED;
    }
    return watched[0].revents != 0 ? INPUT_CHANGED : NO_EVENT;
}

size_t dlock_owner_read(struct dlock_owner owner, void *buffer, size_t size) {
    for (;;) {
        enum owner_event event = await_event(owner, POLLIN, needs_polling(owner) ? pause_milliseconds : no_timeout);
        if (event == OWNER_DIED) {
            return 0;
        }
        if (event == NO_EVENT) {
            continue;
        }
        ssize_t count = read(STDIN_FILENO, buffer, size);
        if (count >= 0) {
            return (size_t)count;
        }
        if (errno != EINTR && errno != EAGAIN) {
            return 0;
        }
    }
}

size_t dlock_owner_read_rest(void *buffer, size_t size) {
    struct pollfd input = {STDIN_FILENO, POLLIN, 0};
    // A terminal reports its end only once. What is typed after that is for the shell.
    if (isatty(STDIN_FILENO) || poll(&input, 1, 0) <= 0) {
        return 0;
    }
    ssize_t count = read(STDIN_FILENO, buffer, size);
    return count > 0 ? (size_t)count : 0;
}

void dlock_owner_await_death(struct dlock_owner owner) {
    struct pollfd process = {owner.descriptor, POLLIN, 0};
    while (process.revents == 0 && !(needs_polling(owner) && is_gone(owner))) {
        poll(&process, 1, needs_polling(owner) ? pause_milliseconds : no_timeout);
    }
}

bool dlock_owner_has_private_input(void) {
#if defined(__linux__)
    // PIPEFS_MAGIC in statfs(2). Not every C library has the kernel's headers.
    enum { anonymous_pipes = 0x50495045 };
    int type = 0;
    socklen_t length = sizeof type;
    if (getsockopt(STDIN_FILENO, SOL_SOCKET, SO_TYPE, &type, &length) == 0) {
        return type == SOCK_STREAM;
    }
    struct statfs system;
    return fstatfs(STDIN_FILENO, &system) == 0 && system.f_type == anonymous_pipes;
#else
    return false;
#endif
}

bool dlock_owner_pause(struct dlock_owner owner) {
    // Linux reports a hang-up in any case, but macOS only if it is asked for.
    enum owner_event event = await_event(owner, hang_up, pause_milliseconds);
    return event != INPUT_CLOSED && event != OWNER_DIED;
}

/// A session of the file store, which lasts as long as its two descriptors are open.
struct guarded_session {
    struct dlock_owner owner;
    int lock;
    int pipe;
};

/// Runs in the guard: keeps the session's descriptors open until `dlock serve` has died (end of file on `lifeline`),
/// and then until the owner is done. Further requests are discarded.
static void guard_session(int lifeline, const void *context) {
    const struct guarded_session *session = context;
    // End of file on the output tells the owner that `dlock serve` has died, so the guard must not keep it open.
    close(STDOUT_FILENO);
    close(STDERR_FILENO);
    // Close the lock files too: the parent may die in the middle of a change, with one of them locked.
    int kept[] = {lifeline, session->owner.descriptor, session->lock, session->pipe};
    dlock_descriptors_keep_only(kept, sizeof kept / sizeof kept[0]);
    dlock_guard_take_name();
    char ignored[4096];
    read_message(lifeline, ignored, 1);
    while (dlock_owner_read(session->owner, ignored, sizeof ignored) > 0) {
    }
}

int dlock_owner_guard(struct dlock_owner owner, int lock, int pipe, struct dlock_heir *guard) {
    // The guard's parent is `dlock serve`, and not the owner.
    owner.is_parent = false;
    struct guarded_session session = {owner, lock, pipe};
    return dlock_heir_fork(guard_session, &session, guard);
}
