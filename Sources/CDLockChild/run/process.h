#ifndef DLOCK_PROCESS_H
#define DLOCK_PROCESS_H

#include <sys/types.h>

/// The number under which the system has started this program; another one than its own where it has been pid 1.
pid_t dlock_first_number(void);

#endif
