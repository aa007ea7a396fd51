// Decides whether the static dlock, which reads only /etc/passwd, finds the same home as the system's other programs.
// `scripts/build-release --static` links this in.

#define _GNU_SOURCE

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/// The exit code of getent for a user that no source knows.
enum { GETENT_NOT_FOUND = 2 };

/// An entry of the user database, with the room for its strings.
struct user_entry {
    struct passwd fields;
    char room[16384];
};

/// The user's home in /etc/passwd; NULL if the user is not there.
static const char *listed_home(uid_t user, struct user_entry *entry) {
    struct passwd *found = NULL;
    getpwuid_r(user, &entry->fields, entry->room, sizeof entry->room, &found);
    return found != NULL ? found->pw_dir : NULL;
}

// MARK: - The system's configuration

/// Whether /etc/passwd has a line that starts with + or -. Those make the source `compat` differ from `files`.
static bool has_compat_entries(void) {
    FILE *file = fopen("/etc/passwd", "re");
    if (file == NULL) {
        return false;
    }
    bool found = false;
    char *line = NULL;
    size_t size = 0;
    while (!found && getline(&line, &size, file) > 0) {
        found = line[0] == '+' || line[0] == '-';
    }
    free(line);
    fclose(file);
    return found;
}

static bool is_passwd_file(const char *source) {
    return strcmp(source, "files") == 0 || (strcmp(source, "compat") == 0 && !has_compat_entries());
}

/// Whether a line of nsswitch.conf lets another source than /etc/passwd answer for the user. Overwrites the line.
/// glibc takes a `#` after the database's name for a source, and not for a comment. So does this.
static bool asks_other_source(char *line, bool is_listed, bool skips_sss) {
    const char *separators = ": \t\r\n";
    char *rest = NULL;
    const char *database = strtok_r(line, separators, &rest);
    if (database == NULL || strcmp(database, "passwd") != 0) {
        return false;
    }
    bool has_read_file = false;
    for (const char *word; (word = strtok_r(NULL, separators, &rest)) != NULL;) {
        if (is_passwd_file(word)) {
            has_read_file = true;
        } else if (word[0] == '[') {
            // An action, such as [SUCCESS=continue], can discard the answer of /etc/passwd.
            return true;
        } else if (has_read_file && is_listed) {
            return false;
        } else if (!skips_sss || strcmp(word, "sss") != 0) {
            return true;
        }
    }
    return !has_read_file;
}

/// Whether the system's configuration lets only /etc/passwd answer for the user.
static bool only_file_answers(bool is_listed, bool skips_sss) {
    // nss_wrapper is preloaded into dynamic programs, and gives them the users of this file.
    if (getenv("NSS_WRAPPER_PASSWD") != NULL) {
        return false;
    }
    // glibc asks nscd first. In a container, this socket can lead to the users of the host.
    if (access("/var/run/nscd/socket", F_OK) == 0) {
        return false;
    }
    FILE *file = fopen("/etc/nsswitch.conf", "re");
    if (file == NULL) {
        // In these cases glibc itself reads only /etc/passwd.
        return errno == ENOENT || errno == EACCES;
    }
    bool asks_other = false;
    char *line = NULL;
    size_t size = 0;
    while (!asks_other && getline(&line, &size, file) > 0) {
        asks_other = asks_other_source(line, is_listed, skips_sss);
    }
    bool is_read = !ferror(file);
    free(line);
    fclose(file);
    return is_read && !asks_other;
}

/// Whether the source `sss` cannot answer. The folder has SSSD's socket and its memory cache. It also exists while an
/// installed SSSD is stopped or starting.
static bool is_sssd_absent(void) {
    return access("/var/lib/sss", F_OK) != 0 && errno == ENOENT;
}

// MARK: - The system's own answer

/// The system's getent; NULL if it has none. PATH does not count, since it differs between cron and a shell.
static const char *find_getent(void) {
    if (access("/usr/bin/getent", X_OK) == 0) {
        return "/usr/bin/getent";
    }
    return access("/bin/getent", X_OK) == 0 ? "/bin/getent" : NULL;
}

/// Starts `getent passwd USER`, which writes to `output`. Returns its process ID, or -1.
static pid_t start_getent(const char *getent, uid_t user, int output) {
    char number[16];
    snprintf(number, sizeof number, "%u", user);
    char *const arguments[] = {"getent", "passwd", number, NULL};

    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    int error = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);

    // dlock blocks signals. Ctrl-C must still end a getent that waits for a directory server.
    sigset_t no_signals;
    sigemptyset(&no_signals);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &no_signals);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);

    // getent keeps the environment, whose variables would also affect a dynamic dlock's sources.
    pid_t process = -1;
    if (error == 0) {
        error = posix_spawn(&process, getent, &actions, &attributes, arguments, environ);
    }
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    return error == 0 ? process : -1;
}

/// The home in the entry that `input` has; NULL if it has none. Closes `input`.
static const char *read_home(int input, struct user_entry *entry) {
    FILE *stream = fdopen(input, "r");
    if (stream == NULL) {
        close(input);
        return NULL;
    }
    struct passwd *found = NULL;
    fgetpwent_r(stream, &entry->fields, entry->room, sizeof entry->room, &found);
    fclose(stream);
    return found != NULL ? found->pw_dir : NULL;
}

/// Waits for a child. Returns its exit code, or -1.
static int exit_code(pid_t process) {
    int status = 0;
    if (TEMP_FAILURE_RETRY(waitpid(process, &status, 0)) != process) {
        return -1;
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/// Whether getent finds this home for the user. If `home` is NULL: whether getent does not know the user either.
static bool getent_confirms(const char *getent, uid_t user, const char *home) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return false;
    }
    pid_t process = start_getent(getent, user, ends[1]);
    close(ends[1]);
    struct user_entry entry;
    const char *system_home = read_home(ends[0], &entry);
    if (process < 0) {
        return false;
    }
    int code = exit_code(process);
    if (home == NULL) {
        return code == GETENT_NOT_FOUND;
    }
    return code == 0 && system_home != NULL && strcmp(system_home, home) == 0;
}

// MARK: - The decision

/// Replaces the function of Sources/CDLockChild/run/users.c.
bool dlock_can_look_up_user(uint32_t user) {
    struct user_entry entry;
    const char *home = listed_home(user, &entry);
    bool is_listed = home != NULL;
    if (only_file_answers(is_listed, false)) {
        return true;
    }
    // Only the system's C library knows which modules are installed, and which of their services answer.
    const char *getent = find_getent();
    if (getent != NULL) {
        return getent_confirms(getent, user, home);
    }
    // A minimal root can have RHEL's nsswitch.conf, which names `sss` first, but neither SSSD nor getent.
    return only_file_answers(is_listed, is_sssd_absent());
}
