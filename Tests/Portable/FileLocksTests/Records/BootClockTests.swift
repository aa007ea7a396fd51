import Testing

@testable import DistributedLocks

/// `BootClock` gives the file store the time since boot, and a number that identifies that boot. All processes of a
/// machine must agree on both.
@Suite struct BootClockTests {
    /// The text is that of Linux's `timens_offsets`: clock, seconds, nanoseconds. The result is in microseconds.
    @Test func `The shift of a time namespace is read`() {
        let offsets = "monotonic           0         0\nboottime       100000     -7000\n"
        #expect(BootClock.offset(in: offsets) == 99_999_999_993)
        #expect(BootClock.offset(in: "boottime -5 0\n") == -5_000_000)
        #expect(BootClock.offset(in: "boottime soon\n") == 0)
        #expect(BootClock.offset(in: "") == 0)
    }

    /// Lock files store this number, so every version has to compute the same one.
    @Test(arguments: ["", "\n", "\0"])
    func `The number of a boot is the FNV-1a hash of its UUID, however the system ends the text`(_ end: String) {
        #expect(BootClock.number(ofBoot: ("0f8fad5b-d9cb-469f-a165-70867728950e" + end).utf8) == 0x3ec7_2038_cdc7_44c1)
        #expect(BootClock.number(ofBoot: ("0f8fad5b" + end).utf8) == 0)
    }

    @Test func `The system's boot clock has a boot ID`() {
        #expect(BootClock.system.now.boot != 0)
    }
}
