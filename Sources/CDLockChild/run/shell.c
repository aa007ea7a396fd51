#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "shell.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "numbers.h"
#include "signal_state.h"

// Parses /proc/PID/cmdline by the option rules of the common shells, to find the first operand: the script file, or the
// line after `-c`. The keeper of `dlock hold` and `dlock serve` use the script's name in the holder's label.
//
// The guard runs after `fork` without `exec`, so nothing here allocates memory, and only the first 4 KiB are read.

static const char *const shells[] = {
    "sh", "ash", "bash", "rbash", "dash", "ksh", "ksh93", "mksh", "yash", "zsh", "fish", NULL,
};

/// bash takes its long options with one dash too.
static const char *const long_flags[] = {"login", "noediting", "noprofile", "norc", "posix", "restricted", "verbose", NULL};
static const char *const long_options_with_value[] = {"init-file", "rcfile", NULL};

/// The beginning of a command line. The words in `text` end with null characters, and the pointers point into it.
struct command_line {
    char text[4096];
    const char *end;
    const char *program;
    /// The first word after the options; NULL if there is none.
    const char *operand;
    /// `-c`: the operand is the script itself.
    bool has_inline_script;
    /// `-s`: the operand is only an argument.
    bool reads_input;
    /// `-i`.
    bool is_interactive;
};

static const char *without_folders(const char *path) {
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

static bool is_among(const char *word, const char *const *words) {
    for (; *words != NULL; words++) {
        if (strcmp(word, *words) == 0) {
            return true;
        }
    }
    return false;
}

/// NULL after the last word.
static const char *next_word(const struct command_line *line, const char *word) {
    const char *next = word != NULL ? strchr(word, 0) + 1 : line->end;
    return next < line->end ? next : NULL;
}

/// Records an option of a shell. Returns whether the next word is its value, as after `-o`.
static bool take_option(const char *word, struct command_line *line) {
    bool is_long = word[1] == '-';
    const char *name = word + (is_long ? 2 : 1);
    if (is_among(name, long_options_with_value)) {
        return true;
    }
    if (is_long || is_among(name, long_flags)) {
        return false;
    }
    if (word[0] == '-') {
        line->has_inline_script |= strchr(name, 'c') != NULL;
        line->reads_input |= strchr(name, 's') != NULL;
        line->is_interactive |= strchr(name, 'i') != NULL;
    }
    return strpbrk(name, "oO") != NULL;
}

static const char *find_operand(struct command_line *line, const char *word) {
    while (word != NULL && (word[0] == '-' || word[0] == '+')) {
        if (strcmp(word, "--") == 0 || strcmp(word, "-") == 0) {
            return next_word(line, word);
        }
        if (take_option(word, line)) {
            word = next_word(line, word);
        }
        word = next_word(line, word);
    }
    return word;
}

static void read_command_line(pid_t pid, struct command_line *line) {
    memset(line, 0, sizeof *line);
    ssize_t count = 0;
    int file = open(dlock_process_path(pid, "cmdline").text, O_RDONLY | O_CLOEXEC);
    if (file >= 0) {
        count = read(file, line->text, sizeof line->text - 1);
        close(file);
    }
    line->end = line->text + (count > 0 ? count : 0);
    // The name of a login shell begins with a dash.
    line->program = without_folders(line->text[0] == '-' ? line->text + 1 : line->text);
    const char *word = next_word(line, line->text);
    // BusyBox takes the name of the program as its first argument.
    if (strcmp(line->program, "busybox") == 0 && word != NULL) {
        line->program = word;
        word = next_word(line, word);
    }
    line->operand = find_operand(line, word);
}

bool dlock_shell_has_known_name(pid_t pid) {
    struct command_line line;
    read_command_line(pid, &line);
    return is_among(line.program, shells);
}

bool dlock_shell_has_interactive_option(pid_t pid) {
    struct command_line line;
    read_command_line(pid, &line);
    return is_among(line.program, shells) && line.is_interactive;
}

/// Such a shell leads a process group, and ignores TTOU so that it can take the terminal back from a job. `timeout`
/// does both too, but Ctrl-Z stops it.
bool dlock_shell_has_job_control(const struct process_view *shell) {
    if (shell->terminal == 0 || shell->group != shell->pid) {
        return false;
    }
    return dlock_signal_state_ignores(shell->pid, SIGTTOU) && dlock_signal_state_survives(shell->pid, SIGTSTP);
}

bool dlock_shell_seems_prompt(const struct process_view *shell) {
    struct command_line line;
    read_command_line(shell->pid, &line);
    return dlock_shell_has_job_control(shell) && (line.operand == NULL || line.reads_input);
}

static bool has_script_file(const struct command_line *line) {
    return is_among(line->program, shells) && line->operand != NULL && !line->has_inline_script && !line->reads_input;
}

void dlock_shell_script_name(pid_t pid, char *name, size_t size) {
    struct command_line line;
    read_command_line(pid, &line);
    strncpy(name, has_script_file(&line) ? without_folders(line.operand) : line.program, size - 1);
    name[size - 1] = 0;
}
