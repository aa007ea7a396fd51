import DistributedLocks
import SystemCLibrary

/// How `dlock` writes times for people: ages as ``Duration/ageText``, dates as here. JSON has ``UnixTime/description``.
extension UnixTime {
    /// The date and the time of day in the time zone of this process: `2026-12-22 14:05`.
    var localText: String { local("%Y-%m-%d %H:%M") }

    /// The same with seconds, for a log: `2026-12-22 14:05:07`.
    var localLogText: String { local("%Y-%m-%d %H:%M:%S") }

    private func local(_ format: String) -> String {
        // Rounded down, also before 1970.
        var seconds = time_t((Double(microseconds) / 1e6).rounded(.down))
        var parts = tm()
        // No calendar has a year for every time that another program may have written.
        guard localtime_r(&seconds, &parts) != nil else { return description }
        let text = String(unsafeUninitializedCapacity: 64) { buffer in
            buffer.withMemoryRebound(to: CChar.self) { output in
                output.baseAddress.map { strftime($0, output.count, format, &parts) } ?? 0
            }
        }
        return text.isEmpty ? description : text
    }
}
