#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "prompt.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "numbers.h"
#include "shell.h"
#include "signal_state.h"

// Decides from /proc whether a process is an interactive shell. The keeper of `dlock hold` and its guard spare such a
// shell when the lock is lost, and end any script. A script that is mistaken for a shell would run on without its lock,
// so every sign is required: no subshell, job control, survival of TERM and QUIT, input from the terminal, and no
// operand.

/// A shell saves its standard input among these descriptors while a command redirects it. 255 is not one of them: bash
/// keeps the terminal there for job control, even if it reads a script.
enum { first_saved_descriptor = 10, last_saved_descriptor = 254 };

/// The device number of /dev/tty on Linux, which stands for the controlling terminal.
enum { own_terminal_device = 0x500 };

static bool is_in_state(pid_t pid, enum signal_state state, int signal_number) {
    return dlock_signal_state_has(pid, state, signal_number) == dlock_answer_yes;
}

/// A shell with job control leads a process group, and ignores TTOU so that it can take the terminal back from a job.
static bool has_job_control(const struct process_view *view) {
    return view->terminal != 0 && view->group == view->pid && is_in_state(view->pid, SIGNALS_IGNORED, SIGTTOU);
}

/// A search for the terminal among the descriptors from which a shell reads commands.
struct input_search {
    uint32_t terminal;
    bool is_found;
};

static bool search_input(int folder, const char *fd_text, void *context) {
    struct input_search *search = context;
    long descriptor = strtol(fd_text, NULL, 10);
    bool may_be_saved = descriptor >= first_saved_descriptor && descriptor <= last_saved_descriptor;
    if (descriptor != STDIN_FILENO && !may_be_saved) {
        return true;
    }
    struct stat file;
    if (fstatat(folder, fd_text, &file, 0) != 0 || !S_ISCHR(file.st_mode)) {
        return true;
    }
    // A script with `set -m` opens /dev/tty too, so that device counts only as standard input.
    bool is_alias = descriptor == STDIN_FILENO && file.st_rdev == own_terminal_device;
    search->is_found = is_alias || (uint32_t)file.st_rdev == search->terminal;
    return !search->is_found;
}

static bool reads_terminal(const struct process_view *view) {
    struct input_search search = {view->terminal, false};
    dlock_each_number(dlock_process_path(view->pid, "fd").text, search_input, &search);
    return search.is_found;
}

bool dlock_prompt_is_interactive(const struct process_view *view) {
    if (view->is_fork || !has_job_control(view)) {
        return false;
    }
    // `set -m` gives a script job control, but the script still dies of TERM and QUIT. A blocked signal counts as
    // survived, because an interactive bash only blocks TERM while it forks.
    if (!dlock_signal_state_survives(view->pid, SIGTERM) || !dlock_signal_state_survives(view->pid, SIGQUIT)) {
        return false;
    }
    // `bash -ic LINE` and `timeout 1h ./job` show all other signs. Only their operands tell them from a prompt.
    return reads_terminal(view) && !dlock_shell_has_operand(view->pid);
}
