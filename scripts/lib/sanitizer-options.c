// The options of the sanitizers in the dlock of scripts/sanitizers. REPORTS is the folder for their reports.

// The leak checker stops the process with ptrace, and would report what the Swift runtime keeps until the exit.
// Signals stay as they are, since the tests check what a command inherits.
const char *__asan_default_options(void) {
    return "detect_leaks=0:handle_segv=0:handle_sigbus=0:handle_sigfpe=0:use_sigaltstack=0:log_path=" REPORTS "/address";
}

const char *__ubsan_default_options(void) {
    return "print_stacktrace=1:log_path=" REPORTS "/undefined";
}
