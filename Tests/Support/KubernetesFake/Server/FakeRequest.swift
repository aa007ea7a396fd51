import DistributedLocks
import NIOCore

@testable import KubernetesLocks

/// A request, as the fake API server reads it.
struct FakeRequest {
    var method: String
    /// The name of the Lease; `nil` for all of them.
    var name: String?
    var body = JSON.null
    var userAgent = ""
    var query: [String: String] = [:]
    var isAboutLeases = true

    var isWatch: Bool { query["watch"] != nil }
    var isWrite: Bool { method == "PUT" || method == "POST" }

    /// Whether a Lease matches its selectors.
    func selects(_ lease: JSON) -> Bool {
        guard let name = lease["metadata"]["name"].string else { return false }
        if let field = query["fieldSelector"], field != "metadata.name=\(name)" { return false }
        guard let parts = query["labelSelector"]?.utf8.texts(separatedBy: "=") else { return true }
        let value = lease["metadata"]["labels"][parts[0]]
        return parts.count == 1 ? value != .null : value == .string(parts[1])
    }
}

extension FakeRequest {
    /// Takes the next request of HTTP/1.1 out of the bytes; `nil` if it is not complete.
    init?(takingFrom received: inout ByteBuffer, _ coding: BodyCoding) {
        var rest = received
        guard let words = rest.readLine()?.utf8.texts(separatedBy: " ") else { return nil }
        self.init(method: words[0])
        var length = 0
        while true {
            guard let line = rest.readLine() else { return nil }
            if line.isEmpty { break }
            if line.hasPrefix("Content-Length: ") { length = Int(line.dropFirst(16)) ?? 0 }
            if line.hasPrefix("User-Agent: ") { userAgent = String(line.dropFirst(12)) }
        }
        guard let bytes = rest.readSlice(length: length) else { return nil }
        received = rest
        if length > 0 { body = coding.decode(bytes) ?? .null }

        let target = words[1].utf8.texts(separatedBy: "?")
        let path = target[0].utf8.texts(separatedBy: "/")
        isAboutLeases = path.dropFirst(5).first == "leases"
        name = path.dropFirst(6).first
        for option in target.dropFirst().flatMap({ $0.utf8.texts(separatedBy: "&") }) {
            let pair = option.utf8.texts(separatedBy: "=")
            query[pair[0]] = PercentCoding.decode(pair[1])
        }
    }
}

extension ByteBuffer {
    fileprivate mutating func readLine() -> String? {
        guard let end = readableBytesView.firstIndex(of: UInt8(ascii: "\n")) else { return nil }
        defer { moveReaderIndex(to: end + 1) }
        return getString(at: readerIndex, length: end - 1 - readerIndex)
    }
}

extension String.UTF8View {
    fileprivate func texts(separatedBy separator: Unicode.Scalar) -> [String] {
        split(separator: UInt8(ascii: separator)).map { String(Substring($0)) }
    }
}
