import Foundation
import Glibc
import Synchronization
import TestSupport

/// Two name servers on loopback, for programs that run in a mount namespace of their own. The first one is silent, so
/// each lookup takes the 5 s after which glibc asks the next. The second one answers 127.0.0.1 for every name.
final class NameServers: Sendable {
    private static let port = 53
    private static let headerLength = 12
    private static let addressType: [UInt8] = [0, 1]

    private let scratch = TemporaryFolder()
    private let sockets: (silent: Int32, answering: Int32)
    private let hasEnded = Atomic(false)

    /// Runs the servers as long as the body runs.
    static func with(_ body: (NameServers) async throws -> Void) async throws {
        guard Namespaces.ofMountsAreAllowed else { try skipTest("needs the right to mount, which root has") }
        let servers = try NameServers()
        defer { servers.hasEnded.store(true, ordering: .relaxed) }
        Thread.detachNewThread { servers.serve() }
        try await body(servers)
    }

    private init() throws {
        // `resolv.conf` takes no port, so a free port's number makes the addresses unique.
        let (high, low) = try Descriptors.freePort().quotientAndRemainder(dividingBy: 256)
        let (silent, answering) = ("127.53.\(high).\(low)", "127.54.\(high).\(low)")
        sockets = (
            try Descriptors.datagramSocket(Self.port, at: silent),
            try Descriptors.datagramSocket(Self.port, at: answering)
        )
        let files = ["resolv.conf": "nameserver \(silent)\nnameserver \(answering)\n", "nsswitch.conf": "hosts: dns\n"]
        for (name, text) in files { try text.write(toFile: scratch.file(name), atomically: false, encoding: .utf8) }
    }

    deinit {
        close(sockets.silent)
        close(sockets.answering)
    }

    /// Starts a `dlock` that asks these servers for every name, also for `localhost`. `delay` replaces glibc's 5 s.
    func start(_ arguments: String, of tool: CommandLineTool, delay seconds: Int? = nil) throws -> RunningProcess {
        let mounts = ["resolv.conf", "nsswitch.conf"].map { "mount --bind \(scratch.file($0)) /etc/\($0)" }
        let script = (mounts + ["exec dlock \(arguments)"]).joined(separator: " && ")
        let options = seconds.map { "timeout:\($0)" } ?? ""
        let environment = ["SCRIPT": script, "RES_OPTIONS": options]
        return try tool.startShell("exec unshare --mount sh -c \"$SCRIPT\"", environment: environment)
    }

    private func serve() {
        while !hasEnded.load(ordering: .relaxed) {
            var entry = pollfd(fd: sockets.answering, events: Int16(POLLIN), revents: 0)
            guard poll(&entry, 1, 100) > 0 else { continue }
            var query = [UInt8](repeating: 0, count: 512)
            var client = sockaddr()
            var size = socklen_t(MemoryLayout<sockaddr>.size)
            let count = recvfrom(sockets.answering, &query, query.count, 0, &client, &size)
            guard count > 0, let reply = Self.reply(to: Array(query.prefix(count))) else { continue }
            sendto(sockets.answering, reply, reply.count, 0, &client, size)
        }
    }

    /// The reply by RFC 1035, section 4.1. A question for an IPv6 address gets no record.
    private static func reply(to query: [UInt8]) -> [UInt8]? {
        guard let nameEnd = query.dropFirst(headerLength).firstIndex(of: 0), nameEnd + 4 < query.count else {
            return nil
        }
        let question = Array(query[headerLength...nameEnd + 4])
        let hasRecord = Array(query[nameEnd + 1...nameEnd + 2]) == addressType
        let flagsAndCounts: [UInt8] = [0x81, 0x80, 0, 1, 0, hasRecord ? 1 : 0, 0, 0, 0, 0]
        // A pointer to the question's name, the type, the class, a lifetime of zero, and the address with its length.
        let record: [UInt8] = [0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1]
        return Array(query.prefix(2)) + flagsAndCounts + question + (hasRecord ? record : [])
    }
}
