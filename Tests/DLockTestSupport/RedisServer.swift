import Foundation
import LinuxTestSupport
import TestSupport
import Testing

/// A real server of Redis, for the command to use.
struct RedisServer: Sendable {
    let port: Int

    /// Runs a server as long as the body runs, at a free port unless one is given.
    static func with(port: Int? = nil, password: String? = nil, _ body: (RedisServer) async throws -> Void) async throws
    {
        let (port, scratch) = (try port ?? freePort(), Scratch())
        let command =
            [try executable(), "--bind", "127.0.0.1", "--port", "\(port)", "--dir", scratch.path("")]
            + ["--save", "", "--appendonly", "no"] + (password.map { ["--requirepass", $0] } ?? [])
        let ready = "Ready to accept connections"
        try await RunningServer(command, port: port, scratch: scratch, readyWith: ready).run {
            try await body(RedisServer(port: port))
        }
    }

    var url: String { "redis://127.0.0.1:\(port)" }

    /// A command with its locks on this server.
    var tool: CommandLineTool {
        let stranger = Stranger { name in
            try command("SET", name, "token")
            return { try command("DEL", name) }
        } delete: { name in
            let reply = try command("DEL", name)
            #expect(reply == ":1")
        }
        return CommandLineTool(store: url, stranger: stranger)
    }

    /// Sends a command of another program, in words without spaces, and returns the first line of the reply.
    @discardableResult
    func command(_ words: String...) throws -> String {
        let connection = FileHandle(fileDescriptor: try Descriptors.connect(port), closeOnDealloc: true)
        try connection.write(contentsOf: Data("\(words.joined(separator: " "))\r\n".utf8))
        var reply = Data()
        while !reply.contains(UInt8(ascii: "\n")) {
            guard let more = try connection.read(upToCount: 1), !more.isEmpty else {
                throw RunningServer.Failure(description: "no reply to \(words)")
            }
            reply += more
        }
        return String(decoding: reply, as: UTF8.self).trimmingCharacters(in: .newlines)
    }

    private static func executable() throws -> String {
        if let path = ProcessInfo.processInfo.environment["DLOCK_TEST_REDIS"], !path.isEmpty { return path }
        let path = PackageRoot.searchPath("redis-server").first(where: FileManager.default.isExecutableFile)
        return try #require(path, "no redis-server: run scripts/test once, or set DLOCK_TEST_REDIS to its path")
    }
}
