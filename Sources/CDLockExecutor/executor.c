#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include <limits.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include "CDLockExecutor.h"

#if defined(__linux__) && __has_attribute(swiftcall)

// The hook is one of https://github.com/swiftlang/swift/blob/main/include/swift/Runtime/Concurrency.h. Sleeping has no hook that
// the runtime's own clocks ask.
#define SWIFT_CALL __attribute__((swiftcall))

/// A job of the concurrency runtime; owned by whoever has to run it.
struct job;

/// The runtime's own way to run jobs, where a hook may pass them on.
typedef SWIFT_CALL void (*enqueue_original)(struct job *job);

/// What the runtime calls for a job that any thread may run.
extern SWIFT_CALL void (*swift_task_enqueueGlobal_hook)(struct job *job, enqueue_original original);

/// Runs a job on the calling thread; both words of the executor are null, which stands for the global one.
extern SWIFT_CALL void swift_job_run(struct job *job, uintptr_t executor, uintptr_t implementation);

/// How many threads there may be on a machine with one processor: a task that blocks one keeps no signal from being seen to.
enum { least_threads = 2, first_capacity = 64 };

/// A thread that has nothing to do. It sleeps on a semaphore of its own: with a condition variable each wake would cost a
/// system call more, since the C library takes the mutex for contended then.
struct idle_thread {
    sem_t wake;
    struct idle_thread *next;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
/// A ring of the jobs that wait for a thread, first come first served.
static struct job **jobs;
static size_t capacity, first, count;
static long threads, most_threads;
static long thread_limit = LONG_MAX;
/// The idle threads; the one that has worked last is the first to be woken.
static struct idle_thread *idle_threads;

/// Doubles the ring if it is full; with the mutex held.
///
/// @return whether there is room for another job.
static bool make_room(void) {
    if (count < capacity) {
        return true;
    }
    size_t larger = capacity == 0 ? first_capacity : 2 * capacity;
    struct job **ring = malloc(larger * sizeof *ring);
    if (ring == NULL) {
        return false;
    }
    for (size_t place = 0; place < count; place++) {
        ring[place] = jobs[(first + place) % capacity];
    }
    free(jobs);
    jobs = ring;
    capacity = larger;
    first = 0;
    return true;
}

/// Sleeps until a job has arrived; with the mutex held before and after.
static void await_job(struct idle_thread *self) {
    self->next = idle_threads;
    idle_threads = self;
    pthread_mutex_unlock(&mutex);
    while (sem_wait(&self->wake) != 0) {
        // A signal has come.
    }
    pthread_mutex_lock(&mutex);
}

/// Runs jobs for ever.
static void *run_jobs(void *context) {
    struct idle_thread self;
    sem_init(&self.wake, 0, 0);
    pthread_mutex_lock(&mutex);
    while (true) {
        while (count == 0) {
            await_job(&self);
        }
        struct job *job = jobs[first];
        first = (first + 1) % capacity;
        count--;
        pthread_mutex_unlock(&mutex);
        swift_job_run(job, 0, 0);
        pthread_mutex_lock(&mutex);
    }
    return context;
}

static bool start_thread(void) {
    pthread_t thread;
    if (pthread_create(&thread, NULL, run_jobs, NULL) != 0) {
        return false;
    }
    pthread_detach(thread);
    return true;
}

static SWIFT_CALL void enqueue(struct job *job, enqueue_original original) {
    pthread_mutex_lock(&mutex);
    if (!make_room()) {
        pthread_mutex_unlock(&mutex);
        original(job);
        return;
    }
    jobs[(first + count) % capacity] = job;
    count++;
    struct idle_thread *idle = idle_threads;
    bool is_start = idle == NULL && threads < most_threads && threads < thread_limit;
    if (idle != NULL) {
        idle_threads = idle->next;
    }
    threads += is_start;
    pthread_mutex_unlock(&mutex);
    if (idle != NULL) {
        sem_post(&idle->wake);
    } else if (is_start && !start_thread()) {
        // The threads that there are will come to it; the first one never ends.
        pthread_mutex_lock(&mutex);
        threads--;
        pthread_mutex_unlock(&mutex);
    }
}

void dlock_executor_limit_threads(long limit) {
    thread_limit = limit;
}

void dlock_executor_install(void) {
    long processors = sysconf(_SC_NPROCESSORS_ONLN);
    most_threads = processors > least_threads ? processors : least_threads;
    threads = 1;
    swift_task_enqueueGlobal_hook = enqueue;
}

void dlock_executor_run(void) {
    while (true) {
        run_jobs(NULL);
    }
}

#else

void dlock_executor_limit_threads(long limit) {
    (void)limit;
}

void dlock_executor_install(void) {}

void dlock_executor_run(void) {
    // On macOS, a signal that arrives while all threads block it stays with the first thread, even if another thread
    // unblocks it later. So this thread has to take signals.
    sigset_t none;
    sigemptyset(&none);
    while (true) {
        sigsuspend(&none);
    }
}

#endif
