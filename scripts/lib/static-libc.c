// What a statically linked glibc does differently: `scripts/build-release --static` links this in.

#define _GNU_SOURCE

#include <errno.h>
#include <nss.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#if !__GLIBC_PREREQ(2, 34)
#error "a static dlock needs glibc 2.34 or later, which has the sources `files` and `dns` built in"
#endif

/// Keeps glibc from loading the modules that nsswitch.conf names. They are built for the system's C library, and crash a
/// program that has its own. A constructor also covers the guard and the keeper, which start this program again.
__attribute__((constructor)) static void use_built_in_sources(void) {
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    __nss_configure_lookup("hosts", "files dns");
}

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

static bool is_in_passwd_file(uid_t user) {
    struct passwd entry;
    struct passwd *found = NULL;
    char room[16384];
    return getpwuid_r(user, &entry, room, sizeof room, &found) == 0 && found != NULL;
}

/// Whether a line of nsswitch.conf lets another source than /etc/passwd answer for the user. Overwrites the line.
/// glibc takes a `#` after the database's name for a source, and not for a comment. So does this.
static bool asks_other_source(char *line, uid_t user) {
    const char *separators = ": \t\r\n";
    char *rest = NULL;
    const char *database = strtok_r(line, separators, &rest);
    if (database == NULL || strcmp(database, "passwd") != 0) {
        return false;
    }
    bool is_answered = false;
    for (const char *word; (word = strtok_r(NULL, separators, &rest)) != NULL;) {
        if (!is_passwd_file(word)) {
            // An action, such as [SUCCESS=continue], can discard the answer of /etc/passwd.
            return !is_answered || word[0] == '[';
        }
        is_answered = is_in_passwd_file(user);
    }
    return false;
}

/// Replaces the function of Sources/CDLockChild/users.c.
bool dlock_can_look_up_user(uint32_t user) {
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
        asks_other = asks_other_source(line, user);
    }
    bool is_read = !ferror(file);
    free(line);
    fclose(file);
    return is_read && !asks_other;
}

/// Replaces `dlsym`, which finds nothing in a static program. ClientSocket.swift looks up `dup3`: without it, a command
/// that starts during a connect could inherit the socket.
void *__wrap_dlsym(void *library, const char *name) {
    (void)library;
    return strcmp(name, "dup3") == 0 ? (void *)dup3 : NULL;
}
