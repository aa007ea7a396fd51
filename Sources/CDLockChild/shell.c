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

static const char *const shells[] = {"sh", "ash", "bash", "rbash", "dash", "ksh", "ksh93", "mksh", "yash", "zsh", "fish"};

/// The beginning of a command line.
struct command_line {
    char text[4096];
    const char *program;
    bool is_shell;
    /// The first word after a shell's options; NULL if there is none.
    const char *operand;
    /// `-c`: the operand is the script itself.
    bool has_inline_script;
    /// `-s`: the operand is only an argument.
    bool reads_input;
    /// `-i`.
    bool asks_for_prompt;
};

static const char *without_folders(const char *path) {
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

static bool is_shell(const char *program) {
    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++) {
        if (strcmp(program, shells[i]) == 0) {
            return true;
        }
    }
    return false;
}

/// Notes an option of a shell. Returns whether the next word is its value.
static bool take_option(const char *word, struct command_line *line) {
    if (word[1] == '-') {
        return strcmp(word, "--rcfile") == 0 || strcmp(word, "--init-file") == 0;
    }
    if (word[0] == '-') {
        line->has_inline_script |= strchr(word, 'c') != NULL;
        line->reads_input |= strchr(word, 's') != NULL;
        line->asks_for_prompt |= strchr(word, 'i') != NULL;
    }
    return strpbrk(word, "oO") != NULL;
}

static void read_command_line(pid_t process, struct command_line *line) {
    memset(line, 0, sizeof *line);
    ssize_t count = 0;
    int file = open(dlock_process_path(process, "cmdline").text, O_RDONLY | O_CLOEXEC);
    if (file >= 0) {
        count = read(file, line->text, sizeof line->text - 1);
        close(file);
    }
    // The name of a login shell begins with a dash.
    line->program = without_folders(line->text[0] == '-' ? line->text + 1 : line->text);
    line->is_shell = is_shell(line->program);
    if (!line->is_shell) {
        return;
    }
    bool is_value = false;
    for (const char *word = strchr(line->text, 0) + 1; word < line->text + count; word = strchr(word, 0) + 1) {
        if (is_value) {
            is_value = false;
        } else if (word[0] == '-' || word[0] == '+') {
            is_value = take_option(word, line);
        } else {
            line->operand = word;
            return;
        }
    }
}

static bool has_script_file(const struct command_line *line) {
    return line->operand != NULL && !line->has_inline_script && !line->reads_input;
}

bool dlock_shell_is_interactive(const struct process_view *view) {
    struct command_line line;
    read_command_line(view->number, &line);
    if (!line.is_shell || view->is_fork || line.has_inline_script || has_script_file(&line)) {
        return false;
    }
    if (line.asks_for_prompt) {
        return true;
    }
    // Job control tells a prompt from `sh <script`. Standard input does not: a loop at the prompt can redirect it.
    bool ignores_stop = dlock_signal_state_has(view->number, SIGNALS_IGNORED, SIGTSTP) == dlock_answer_yes;
    return view->has_terminal && view->group == view->number && ignores_stop;
}

void dlock_shell_script_name(pid_t process, char *name, size_t size) {
    struct command_line line;
    read_command_line(process, &line);
    strncpy(name, has_script_file(&line) ? without_folders(line.operand) : line.program, size - 1);
    name[size - 1] = 0;
}
