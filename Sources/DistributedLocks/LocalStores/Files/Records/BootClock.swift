import SystemCLibrary

/// The time since the system was started, with a number for that start; injected for tests.
package struct BootClock: Sendable {
    private let read: @Sendable () -> (boot: UInt64, uptime: Int64)

    /// Wraps a function that returns a number for the run of the system (zero if it is not known) and the microseconds
    /// since its start.
    package init(_ read: @escaping @Sendable () -> (boot: UInt64, uptime: Int64)) {
        self.read = read
    }

    package var now: (boot: UInt64, uptime: Int64) { read() }

    /// The clock of the system.
    package static let system = BootClock {
        var time = timespec()
        #if os(Linux) || os(Android)
            clock_gettime(CLOCK_BOOTTIME, &time)
        #else
            clock_gettime(CLOCK_MONOTONIC, &time)
        #endif
        return (thisBoot, Int64(time.tv_sec) * 1_000_000 + Int64(time.tv_nsec) / 1_000 - namespaceOffset)
    }

    /// What the time namespace of this process adds to the clock, in microseconds; the processes of one machine may
    /// have different ones.
    private static let namespaceOffset: Int64 = {
        guard let file = try? Descriptor.open("/proc/self/timens_offsets", O_RDONLY) else { return 0 }
        var text = [UInt8](repeating: 0, count: 256)
        guard let count = try? file.read(into: &text, 0..<text.count, at: 0) else { return 0 }
        return offset(in: String(decoding: text.prefix(count), as: UTF8.self))
    }()

    /// Reads the line `boottime SECONDS NANOSECONDS`; zero if there is none.
    static func offset(in text: String) -> Int64 {
        for line in text.split(separator: "\n") {
            let fields = line.split(separator: " ")
            guard fields.count == 3, fields[0] == "boottime", let seconds = Int64(fields[1]),
                let nanoseconds = Int64(fields[2])
            else { continue }
            return seconds * 1_000_000 + nanoseconds / 1_000
        }
        return 0
    }

    /// A number that no other run of the system has; zero if the kernel does not provide one.
    private static let thisBoot: UInt64 = {
        var text = [UInt8](repeating: 0, count: 64)
        #if canImport(Darwin)
            var size = text.count
            let count = sysctlbyname("kern.bootsessionuuid", &text, &size, nil, 0) == 0 ? size : 0
        #else
            let file = try? Descriptor.open("/proc/sys/kernel/random/boot_id", O_RDONLY)
            let count = (try? file?.read(into: &text, 0..<text.count, at: 0)) ?? 0
        #endif
        return number(ofBoot: text.prefix(count))
    }()

    /// Hashes the UUID of a boot, which a line end or a null byte may follow; zero if the text is too short for one.
    /// Lock files store the result.
    static func number(ofBoot text: some Collection<UInt8>) -> UInt64 {
        let length = 36
        guard text.count >= length else { return 0 }
        return text.prefix(length).digest | 1
    }
}
