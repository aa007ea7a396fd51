// The options of the sanitizers in the dlock of scripts/sanitizers. REPORTS is the folder for their reports.
#include <fcntl.h>
#include <stdbool.h>
#include <sys/syscall.h>
#include <unistd.h>

// Some tests hide the folder. The sanitizer would exit if it could not create it, so it reports to standard error then.
// Its interceptors of the C library are not ready yet.
static bool has_reports_folder(void) {
    return syscall(SYS_faccessat, AT_FDCWD, REPORTS, W_OK) == 0;
}

// The leak checker stops the process with ptrace, and would report what the Swift runtime keeps until the exit.
// Signals stay as they are, since the tests check what a command inherits.
#define ADDRESS_OPTIONS "detect_leaks=0:handle_segv=0:handle_sigbus=0:handle_sigfpe=0:use_sigaltstack=0"
#define UNDEFINED_OPTIONS "print_stacktrace=1"

const char *__asan_default_options(void) {
    return has_reports_folder() ? ADDRESS_OPTIONS ":log_path=" REPORTS "/address" : ADDRESS_OPTIONS;
}

const char *__ubsan_default_options(void) {
    return has_reports_folder() ? UNDEFINED_OPTIONS ":log_path=" REPORTS "/undefined" : UNDEFINED_OPTIONS;
}
