// `dlock release --fd`: ends a hold without closing the script's descriptor, and waits for the keeper's answer.
//
// The request and the answer are locks on bytes of the script's file (handle.h). Unlocking BYTE_WANTED has the same effect on the
// keeper as the last close. The keeper unlocks BYTE_KEPT when it is done, and has locked BYTE_RELEASED if the lock was not lost. So
// without a loss the script continues only after the keeper has released the lock. After a loss BYTE_KEPT is unlocked at once
// (held_work.c). A keeper that has died counts as a loss too.

#if defined(__linux__) && !defined(_GNU_SOURCE)
#define _GNU_SOURCE
#endif

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "CDLockChild.h"
#include "../run/descriptors.h"
#include "../run/handle.h"
#include "../run/signals.h"

static int release_hold(struct handle of_script, bool *was_lost) {
    // The file is opened again, so that the byte locks of this process end with it.
    struct handle own = {dlock_descriptor_reopen(of_script.descriptor, O_WRONLY | O_APPEND), of_script.base};
    if (own.descriptor < 0) {
        return errno;
    }
    bool is_listening = dlock_handle_lock(own, BYTE_LISTENING) == 0;
    int error = dlock_handle_unlock(of_script, BYTE_WANTED);
    if (error == 0) {
        dlock_handle_await(own, BYTE_KEPT);
        // Of two releases at the same time, the first one gets the answer.
        *was_lost = is_listening && !dlock_handle_is_locked(own, BYTE_RELEASED);
    }
    close(own.descriptor);
    return error;
}

int dlock_hold_release(int descriptor, bool *was_lost) {
    dlock_signals_reset(false);
    *was_lost = false;
    struct handle of_script = {descriptor, dlock_handle_find(descriptor)};
    return of_script.base != 0 ? release_hold(of_script, was_lost) : 0;
}
