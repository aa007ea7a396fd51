extension Descriptor {
    /// The text of one of the system's files; empty if it cannot be read.
    package static func text(of path: String) -> String {
        String(decoding: (try? openForReading(path).contents(atMost: 1 << 26)) ?? [], as: UTF8.self)
    }

    /// The bytes of the file, or its first `limit` ones.
    func contents(atMost limit: Int) throws(PlatformErrno) -> [UInt8] {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 4_096)
        while bytes.count < limit {
            let wanted = min(chunk.count, limit - bytes.count)
            let count = try read(into: &chunk, 0..<wanted, at: bytes.count)
            bytes += chunk[..<count]
            if count < wanted { break }
        }
        return bytes
    }
}
