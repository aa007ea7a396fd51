// The front of `dlock hold`: the process that the script has started, and waits for.
//
// A shell continues only when its command has exited, but the lock needs a process that stays. So `dlock hold` forks. The child, the
// keeper, acquires the lock. The parent, the front, only forwards signals to it. The front exits with 0 when the keeper has sent
// one byte, which says that the lock is held. Without that byte the script sees the keeper's exit status, or the signal.

#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "CDLockChild.h"
#include "../run/group.h"
#include "../run/pipes.h"
#include "../run/title.h"
#include "../run/view.h"

static const int forwarded[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};

/// How often the front checks whether its parent has exited, where the system has no pidfd. In milliseconds.
enum { caller_interval = 200 };

// Only the front uses these two. They are static because its signal handler needs them.
static pid_t keeper;
static volatile sig_atomic_t last_signal;

// MARK: The front

static void forward(int signal_number) {
    int error = errno;
    last_signal = signal_number;
    kill(keeper, signal_number);
    errno = error;
}

static void forward_signals(void) {
    sigset_t none;
    sigemptyset(&none);
    for (size_t i = 0; i < sizeof forwarded / sizeof forwarded[0]; i++) {
        if (!dlock_signal_was_ignored(forwarded[i])) {
            signal(forwarded[i], forward);
        }
    }
    sigprocmask(SIG_SETMASK, &none, NULL);
}

static _Noreturn void die_of(int signal_number) {
    dlock_signal_reraise(signal_number);
    _exit(128 + signal_number);
}

/// Returns when the keeper has sent its byte, or has exited. Exits if `caller`, the parent of the front, exits first.
static void await_keeper(int to_keeper, pid_t caller) {
    struct pollfd polled[2] = {{to_keeper, POLLIN, 0}, {dlock_process_open(caller), POLLIN, 0}};
    while (polled[0].revents == 0) {
        if (getppid() != caller) {
            _exit(128 + SIGHUP);
        }
        poll(polled, 2, polled[1].fd >= 0 ? -1 : caller_interval);
    }
}

/// Reaps the keeper, and ends with its exit code or its signal.
static _Noreturn void exit_like_keeper(void) {
    // No signal may be forwarded once the keeper is reaped, since its pid can be reused.
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    int status;
    if (waitpid(keeper, &status, 0) < 0) {
        _exit(EX_OSERR);
    }
    if (WIFSIGNALED(status)) {
        die_of(WTERMSIG(status));
    }
    _exit(WEXITSTATUS(status));
}

static _Noreturn void front_main(int to_keeper, pid_t caller) {
    dlock_title_set(WAITING_HOLD_TITLE);
    forward_signals();
    await_keeper(to_keeper, caller);
    char dismissal;
    if (!read_message(to_keeper, &dismissal, sizeof dismissal)) {
        exit_like_keeper();
    }
    // This signal came too late to end the keeper's wait, but the shell has to see it.
    if (last_signal != 0) {
        die_of(last_signal);
    }
    _exit(0);
}

// MARK: The keeper

int dlock_front_split(int *to_front) {
    pid_t caller = getppid();
    // A socket, because the processes that the keeper forks later (the heir and the guard) close all sockets.
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) {
        return errno;
    }
    // Ctrl-Z has to stop both processes at once. A keeper that stopped itself later could miss the `fg`.
    if (!dlock_signal_was_ignored(SIGTSTP)) {
        signal(SIGTSTP, SIG_DFL);
    }
    keeper = fork();
    if (keeper < 0) {
        return errno;
    }
    if (keeper > 0) {
        close(ends[1]);
        front_main(ends[0], caller);
    }
    close(ends[0]);
    fcntl(ends[1], F_SETFD, FD_CLOEXEC);
    *to_front = ends[1];
    return 0;
}

void dlock_front_await_end(int to_front, bool watches_output) {
    struct pollfd polled[2] = {{to_front, POLLIN, 0}, {watches_output ? STDOUT_FILENO : -1, 0, 0}};
    while (poll(polled, 2, -1) < 0) {
    }
}

bool dlock_front_dismiss(int to_front) {
    return write_message(to_front, "", 1);
}
