// What a statically linked glibc does differently: `scripts/build-release --static` links this in.

#define _GNU_SOURCE

#include <nss.h>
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

/// Replaces `dlsym`, which finds nothing in a static program. ClientSocket.swift looks up `dup3`: without it, a command
/// that starts during a connect could inherit the socket.
void *__wrap_dlsym(void *library, const char *name) {
    (void)library;
    return strcmp(name, "dup3") == 0 ? (void *)dup3 : NULL;
}

/// Replaces the search of Swift's runtime for its backtracer, which no package of dlock has. The search runs before
/// `main`. In a static program `dladdr` fails, so it reads /proc/self/exe, and aborts if that is missing.
char *__wrap_swift_copyAuxiliaryExecutablePath(const char *name) {
    (void)name;
    return NULL;
}
