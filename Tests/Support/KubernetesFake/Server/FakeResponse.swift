import DistributedLocks
import NIOCore

@testable import KubernetesLocks

/// A reply of the fake API server.
struct FakeResponse {
    var status = 200
    var body: JSON
    var retryAfter: Int?

    static let notFound = failure(404, "NotFound")
    static let conflict = failure(409, "Conflict")
    static let forbidden = failure(403, "Forbidden", "forbidden: the user cannot use this resource")

    static func failure(_ status: Int, _ reason: String, _ message: String? = nil) -> FakeResponse {
        let body: JSON = [
            "kind": "Status", "reason": .string(reason), "message": .string(message ?? reason),
            "code": .integer(Int64(status)), "details": ["kind": "leases"],
        ]
        return FakeResponse(status: status, body: body)
    }

    func bytes(at time: UnixTime, _ coding: BodyCoding) -> ByteBuffer {
        let text = coding.encode(body) ?? ""
        let throttle = retryAfter.map { "Retry-After: \($0)\r\n" } ?? ""
        let head = Self.head(status, at: time) + throttle + "Content-Length: \(text.utf8.count)\r\n"
        return ByteBuffer(string: head + "\r\n" + text)
    }

    static func streamHead(at time: UnixTime) -> ByteBuffer {
        ByteBuffer(string: head(200, at: time) + "Transfer-Encoding: chunked\r\n\r\n")
    }

    /// An empty one ends the stream.
    static func chunk(_ text: String) -> ByteBuffer {
        ByteBuffer(string: "\(String(text.utf8.count, radix: 16))\r\n\(text)\r\n")
    }

    /// No run lasts a day.
    private static func head(_ status: Int, at time: UnixTime) -> String {
        let seconds = time.seconds - FakeCluster.epoch.seconds
        let parts = [seconds / 3_600, seconds / 60 % 60, seconds % 60].map { $0 < 10 ? "0\($0)" : "\($0)" }
        return "HTTP/1.1 \(status) -\r\nDate: Fri, 15 Jan 2027 \(parts.joined(separator: ":")) GMT\r\n"
    }
}
