import SystemCLibrary

/// Room for the messages that are read from a session's pipe.
struct MessageBuffer {
    /// A multiple of ``WakeMessage/size``, as much as a pipe holds at first.
    private var bytes = [UInt8](repeating: 0, count: 65_536)

    /// Reads everything that is in `pipe`.
    ///
    /// - Returns: The messages, and how many bytes they were.
    mutating func drain(_ pipe: Int32) -> (messages: [WakeMessage], byteCount: Int) {
        var messages: [WakeMessage] = []
        var total = 0
        while true {
            let count = bytes.withUnsafeMutableBytes { room in
                (try? PlatformErrno.check { read(pipe, room.baseAddress, room.count) }) ?? 0
            }
            guard count > 0 else { break }
            total += count
            for start in stride(from: 0, to: count, by: WakeMessage.size) {
                let end = min(start + WakeMessage.size, count)
                if let message = WakeMessage(bytes[start..<end]) { messages.append(message) }
            }
            if count < bytes.count { break }
        }
        return (messages, total)
    }
}
