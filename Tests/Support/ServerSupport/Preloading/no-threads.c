// In LD_PRELOAD, refuses new threads, as a limit on processes does, once the path in NO_THREADS_IF_EXISTS exists.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
    const char *path = getenv("NO_THREADS_IF_EXISTS");
    if (path != NULL && access(path, F_OK) == 0) {
        return EAGAIN;
    }
    __typeof__(pthread_create) *create = dlsym(RTLD_NEXT, "pthread_create");
    return create(thread, attributes, run, argument);
}
