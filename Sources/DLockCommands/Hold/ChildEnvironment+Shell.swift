extension ChildEnvironment {
    /// Lines that set these variables in a POSIX shell, byte for byte.
    var shellExports: String {
        entries.map { entry in
            let name = entry.bytes.prefix { $0 != UInt8(ascii: "=") }
            let value = entry.bytes.dropFirst(name.count + 1)
            return "export \(ByteString(name).text)=\(Self.quoted(value))\n"
        }.joined()
    }

    private static func quoted(_ value: ArraySlice<UInt8>) -> String {
        let isText = String(validating: value, as: UTF8.self) != nil
        var escaped: [UInt8] = []
        for byte in value {
            if byte == UInt8(ascii: "'") {
                escaped += #"'\''"#.utf8
            } else if byte >= 0x80, !isText {
                escaped += #"'"$(printf '\\#(String(byte, radix: 8))')"'"#.utf8
            } else {
                escaped.append(byte)
            }
        }
        return "'\(String(decoding: escaped, as: UTF8.self))'"
    }
}
