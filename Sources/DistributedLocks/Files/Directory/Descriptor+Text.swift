import SystemCLibrary

extension Descriptor {
    /// The text of one of the system's files; empty if it cannot be read.
    static func text(of path: String) -> String {
        guard let file = try? Descriptor.open(path, O_RDONLY) else { return "" }
        var text: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 16_384)
        while let count = try? file.read(into: &buffer, 0..<buffer.count, at: text.count), count > 0 {
            text += buffer.prefix(count)
        }
        return String(decoding: text, as: UTF8.self)
    }
}
