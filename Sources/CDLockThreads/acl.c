// The C library's module does not export extended attributes to Swift.

#include "CDLockThreads.h"

#ifdef __linux__

#include <errno.h>
#include <stddef.h>
#include <sys/xattr.h>

bool dlock_has_acl(const char *path) {
    return getxattr(path, "system.posix_acl_access", NULL, 0) >= 0 || (errno != ENODATA && errno != ENOTSUP);
}

#else

bool dlock_has_acl(const char *path) {
    (void)path;
    return false;
}

#endif
