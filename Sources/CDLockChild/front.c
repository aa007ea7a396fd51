#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "CDLockChild.h"
#include "group.h"
#include "pipes.h"
#include "title.h"
#include "view.h"

static const int forwarded[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};

/// How often the front looks for its caller where the system cannot report its end, in milliseconds.
enum { caller_interval = 200 };

static pid_t keeper;
static volatile sig_atomic_t last_signal;

/// The keeper's end of the connection to the front. A socket, since an heir and a guard close those.
static int to_front = -1;
static atomic_bool was_dismissed;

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

/// Returns when the keeper has news or has ended. Exits if the caller ends first.
static void await_keeper(int to_keeper, pid_t caller) {
    struct pollfd polled[2] = {{to_keeper, POLLIN, 0}, {dlock_process_open(caller), POLLIN, 0}};
    while (polled[0].revents == 0) {
        if (getppid() != caller) {
            _exit(128 + SIGHUP);
        }
        poll(polled, 2, polled[1].fd >= 0 ? -1 : caller_interval);
    }
}

static _Noreturn void end_as_keeper(void) {
    // Once the keeper is reaped, its number may be that of another process.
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
    char news;
    if (!read_message(to_keeper, &news, sizeof news)) {
        end_as_keeper();
    }
    // It came too late to end the wait, but the shell has to see it.
    if (last_signal != 0) {
        die_of(last_signal);
    }
    _exit(0);
}

// MARK: The keeper

int dlock_front_split(void) {
    pid_t caller = getppid();
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) {
        return errno;
    }
    // Ctrl-Z has to stop both at once. A keeper that stopped itself later could miss the `fg`.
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
    to_front = ends[1];
    fcntl(to_front, F_SETFD, FD_CLOEXEC);
    return 0;
}

bool dlock_front_await_end(bool watches_output) {
    struct pollfd polled[2] = {{to_front, POLLIN, 0}, {watches_output ? STDOUT_FILENO : -1, 0, 0}};
    while (poll(polled, 2, -1) < 0) {
    }
    return !atomic_load(&was_dismissed);
}

bool dlock_front_dismiss(void) {
    atomic_store(&was_dismissed, true);
    return write_message(to_front, "", 1);
}
