// In LD_PRELOAD, stops a forked child just before its parent moves it to another process group. A SIGSTOP to the
// parent's group does that if it arrives at this moment. See StopAtLaunch.swift.

#define _GNU_SOURCE
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

int setpgid(pid_t pid, pid_t group) {
    if (pid != 0 && pid != getpid()) kill(pid, SIGSTOP);
    return (int)syscall(SYS_setpgid, pid, group);
}
