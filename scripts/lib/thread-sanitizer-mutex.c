// SPDX-License-Identifier: Apache-2.0
//
// Tells the thread sanitizer about the standard library's Mutex. Its fast paths are inlined, and so instrumented. Its
// slow paths are in a library that is not, and pass the lock on inside the kernel. Without these wrappers, the sanitizer
// reports a race whenever two threads have contended for a Mutex.
#include <sanitizer/tsan_interface.h>
#include <stdint.h>

#define SWIFT_CALL __attribute__((swiftcall))
#define SELF __attribute__((swift_context))
#define METHOD(prefix, name) __asm__(prefix "$s15Synchronization12_MutexHandleV" name)

SWIFT_CALL void real_lock(uint32_t thread, SELF void *mutex) METHOD("__real_", "9_lockSlowyys6UInt32VF");
SWIFT_CALL void wrapped_lock(uint32_t thread, SELF void *mutex) METHOD("__wrap_", "9_lockSlowyys6UInt32VF");
SWIFT_CALL void real_unlock(SELF void *mutex) METHOD("__real_", "11_unlockSlowyyF");
SWIFT_CALL void wrapped_unlock(SELF void *mutex) METHOD("__wrap_", "11_unlockSlowyyF");

SWIFT_CALL void wrapped_lock(uint32_t thread, SELF void *mutex) {
    real_lock(thread, mutex);
    __tsan_acquire(mutex);
}

SWIFT_CALL void wrapped_unlock(SELF void *mutex) {
    __tsan_release(mutex);
    real_unlock(mutex);
}
