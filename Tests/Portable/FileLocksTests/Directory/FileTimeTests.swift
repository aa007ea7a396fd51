import SystemCLibrary
import Testing

@testable import DistributedLocks

/// A file's owner can set any modification time, so its conversion to microseconds must not overflow. The seconds are
/// clamped to ±10¹², and nanoseconds are rounded down.
@Suite struct FileTimeTests {
    private func modified(seconds: Int) -> Int64 {
        var info = stat()
        #if canImport(Darwin)
            info.st_mtimespec = timespec(tv_sec: seconds, tv_nsec: 5_999)
        #else
            info.st_mtim = timespec(tv_sec: seconds, tv_nsec: 5_999)
        #endif
        return info.modified.microseconds
    }

    @Test func `The modification time of a file is exact, and an extreme one is clamped`() {
        #expect(modified(seconds: 1_800_000_000) == 1_800_000_000_000_005)
        #expect(modified(seconds: .max) == 1_000_000_000_000_000_005)
        #expect(modified(seconds: .min) == -999_999_999_999_999_995)
    }
}
