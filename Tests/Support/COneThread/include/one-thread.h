#pragma once

#include <stdbool.h>

/// Whether all tasks of this process are to run on one thread.
bool dlock_has_one_thread(void);
