// Stops the wall clock of a Redis server that has this library in LD_PRELOAD, so that a step gives the same result each time.
// time.lua makes the keys older instead.

#include <sys/time.h>

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
    (void)zone;
    time->tv_sec = 1800000000;
    time->tv_usec = 0;
    return 0;
}
