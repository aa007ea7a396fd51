#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include "CDLockThreads.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#if defined(__linux__)
#include <sys/timerfd.h>
#define CONTINUOUS_CLOCK CLOCK_BOOTTIME
#else
#define CONTINUOUS_CLOCK CLOCK_MONOTONIC_RAW
#endif

// A one-shot alarm on which one of the library's threads sleeps, and which any thread may set. The alarm must count the
// time for which the machine is suspended, since leases run out during that time too.
//
// A timerfd does that exactly, but costs a descriptor and exists only on Linux. The fallback is a condition variable,
// whose waiter reads the clock at least once a second while the alarm is set.

#define SECOND INT64_C(1000000000)
#define NEVER INT64_MAX

struct alarm {
    pthread_mutex_t mutex;
    /// -1 if the alarm uses `changed` instead.
    int timerfd;
    pthread_cond_t changed;
    /// When the alarm is due, or `NEVER`. Used only without a timerfd.
    int64_t due;
};

static int64_t read_clock(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec * SECOND + time.tv_nsec;
}

static struct timespec as_timespec(int64_t nanoseconds) {
    return (struct timespec){.tv_sec = (time_t)(nanoseconds / SECOND), .tv_nsec = (long)(nanoseconds % SECOND)};
}

int64_t dlock_continuous_time(void) { return read_clock(CONTINUOUS_CLOCK); }

#if defined(__linux__)

static int make_timerfd(void) {
    int timer = timerfd_create(CONTINUOUS_CLOCK, TFD_CLOEXEC);
    if (timer < 0 || timer > STDERR_FILENO) {
        return timer;
    }
    // The program has closed a standard stream. Move the timer, so that it is not mistaken for that stream.
    int moved = fcntl(timer, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    close(timer);
    return moved;
}

static void set_timerfd(int timer, int64_t time) {
    // Zero would stop the timer.
    struct itimerspec setting = {.it_value = as_timespec(time > 0 ? time : 1)};
    timerfd_settime(timer, TFD_TIMER_ABSTIME, &setting, NULL);
}

static void init_condition(pthread_cond_t *condition) {
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(condition, &attributes);
    pthread_condattr_destroy(&attributes);
}

static void wait_for_change(struct alarm *alarm, int64_t timeout) {
    struct timespec end = as_timespec(read_clock(CLOCK_MONOTONIC) + timeout);
    pthread_cond_timedwait(&alarm->changed, &alarm->mutex, &end);
}

#else

static int make_timerfd(void) { return -1; }

static void set_timerfd(int timer, int64_t time) {
    (void)timer;
    (void)time;
}

static void init_condition(pthread_cond_t *condition) { pthread_cond_init(condition, NULL); }

static void wait_for_change(struct alarm *alarm, int64_t timeout) {
    struct timespec time = as_timespec(timeout);
    pthread_cond_timedwait_relative_np(&alarm->changed, &alarm->mutex, &time);
}

#endif

dlock_alarm dlock_alarm_make(bool prefers_timerfd) {
    struct alarm *alarm = malloc(sizeof *alarm);
    if (alarm == NULL) {
        return 0;
    }
    pthread_mutex_init(&alarm->mutex, NULL);
    init_condition(&alarm->changed);
    alarm->timerfd = prefers_timerfd ? make_timerfd() : -1;
    alarm->due = NEVER;
    return (dlock_alarm)alarm;
}

void dlock_alarm_free(dlock_alarm handle) {
    struct alarm *alarm = (struct alarm *)handle;
    if (alarm->timerfd >= 0) {
        close(alarm->timerfd);
    }
    pthread_cond_destroy(&alarm->changed);
    pthread_mutex_destroy(&alarm->mutex);
    free(alarm);
}

void dlock_alarm_set(dlock_alarm handle, int64_t time) {
    struct alarm *alarm = (struct alarm *)handle;
    pthread_mutex_lock(&alarm->mutex);
    if (alarm->timerfd >= 0) {
        set_timerfd(alarm->timerfd, time);
    } else {
        alarm->due = time;
        pthread_cond_signal(&alarm->changed);
    }
    pthread_mutex_unlock(&alarm->mutex);
}

static void wait_on_timerfd(struct alarm *alarm) {
    uint64_t expirations;
    if (read(alarm->timerfd, &expirations, sizeof expirations) == sizeof expirations || errno == EINTR) {
        return;
    }
    // The program has closed the descriptor. Further reads would spin, so fall back to the condition variable.
    pthread_mutex_lock(&alarm->mutex);
    alarm->timerfd = -1;
    pthread_mutex_unlock(&alarm->mutex);
}

static void wait_on_condition(struct alarm *alarm) {
    pthread_mutex_lock(&alarm->mutex);
    for (int64_t now = dlock_continuous_time(); now < alarm->due; now = dlock_continuous_time()) {
        if (alarm->due == NEVER) {
            pthread_cond_wait(&alarm->changed, &alarm->mutex);
        } else {
            // Wait at most a second at a time, since this timeout stands still while the machine is suspended.
            int64_t rest = alarm->due - now;
            wait_for_change(alarm, rest < SECOND ? rest : SECOND);
        }
    }
    alarm->due = NEVER;
    pthread_mutex_unlock(&alarm->mutex);
}

void dlock_alarm_wait(dlock_alarm handle) {
    struct alarm *alarm = (struct alarm *)handle;
    if (alarm->timerfd >= 0) {
        wait_on_timerfd(alarm);
    } else {
        wait_on_condition(alarm);
    }
}
