import Glibc

// A data race, which scripts/thread-sanitizer requires the sanitizer to report.
let counter = UnsafeMutablePointer<Int>.allocate(capacity: 1)
counter.initialize(to: 0)
var thread = pthread_t()
pthread_create(
    &thread,
    nil,
    { address in
        address?.assumingMemoryBound(to: Int.self).pointee = 1
        return nil
    },
    counter
)
// The sanitizer can miss two accesses at the same instant. A sleep does not order them.
usleep(100_000)
counter.pointee = 2
pthread_join(thread, nil)
