// Runs the tests one at a time, and all their tasks on one thread, in the order in which they become ready: always
// under a plain `swift test`, and under scripts/test with DLOCK_ONE_THREAD in the environment.
//
// A test with a manual clock moves the time when other tasks have had their turns. On several threads it cannot know
// that: the system may hold up a thread in the middle of a task, and the task then sets its timer after the time has
// moved. The test waits for that timer for ever. On one thread, every task that was ready before a new one has run
// when that ends. `Task.yield()` gives no such order.

#include "one-thread.h"

#include <pthread.h>
#include <stdlib.h>

#define SWIFT_CALL __attribute__((swiftcall))

// Of the Swift runtime. Two null pointers name its default executor.
extern void (*SWIFT_CALL swift_task_enqueueGlobal_hook)(void *job, void *usual_way);
extern SWIFT_CALL void swift_job_run(void *job, void *executor, void *witnesses);

struct entry {
    void *job;
    struct entry *next;
};

static struct entry *first, **end = &first;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_jobs = PTHREAD_COND_INITIALIZER;

static SWIFT_CALL void enqueue(void *job, void *usual_way) {
    (void)usual_way;
    struct entry *entry = malloc(sizeof *entry);
    if (!entry) abort();
    *entry = (struct entry){job, NULL};
    pthread_mutex_lock(&mutex);
    *end = entry;
    end = &entry->next;
    pthread_mutex_unlock(&mutex);
    pthread_cond_signal(&has_jobs);
}

static void *run(void *unused) {
    (void)unused;
    for (;;) {
        pthread_mutex_lock(&mutex);
        while (!first) pthread_cond_wait(&has_jobs, &mutex);
        struct entry *entry = first;
        if (!(first = entry->next)) end = &first;
        pthread_mutex_unlock(&mutex);
        swift_job_run(entry->job, NULL, NULL);
        free(entry);
    }
}

bool dlock_has_one_thread(void) {
#ifdef ALWAYS_ONE_THREAD
    return true;
#else
    return getenv("DLOCK_ONE_THREAD") != NULL;
#endif
}

// Before the first task: Swift Testing has no place for that.
__attribute__((constructor)) static void begin(void) {
    if (!dlock_has_one_thread()) return;
    // A test that computes would take the thread from one that runs in real time.
    setenv("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", "1", 1);
    pthread_t thread;
    if (pthread_create(&thread, NULL, run, NULL) != 0) abort();
    swift_task_enqueueGlobal_hook = enqueue;
}
