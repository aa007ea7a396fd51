import Foundation
import Glibc
import LinuxTestSupport
import Synchronization
import TestSupport
import Testing

/// A real server on a loopback port, for the command to use, and strangers who use it as well.
///
/// A test that does not disturb it takes the shared one (``shared()``), and a folder of its own.
struct ZooKeeperServer: Sendable {
    private let server: RunningServer

    private init() async throws {
        let (port, scratch) = (try freePort(), Scratch())
        // Sessions end at a multiple of a tick, and last for two of them at the least.
        let lines = [
            "tickTime=200", "maxSessionTimeout=40000", "maxClientCnxns=0", "dataDir=\(scratch.path("data"))",
            "clientPort=\(port)", "clientPortAddress=127.0.0.1", "admin.enableServer=false",
        ]
        let command = try Self.command() + [scratch.create("zoo.cfg", lines.joined(separator: "\n"))]
        server = try await RunningServer(command, port: port, scratch: scratch, readyWith: "Using checkIntervalMs")
    }

    /// Runs a server as long as the body runs.
    static func with(_ body: (ZooKeeperServer) async throws -> Void) async throws {
        let zooKeeper = try await ZooKeeperServer()
        try await zooKeeper.server.run { try await body(zooKeeper) }
    }

    private static let commonFolder = Mutex("")
    private static let common = Task {
        let zooKeeper = try await ZooKeeperServer()
        commonFolder.withLock { $0 = zooKeeper.server.scratch.path("") }
        // The server is killed by its guard.
        atexit { try? FileManager.default.removeItem(atPath: ZooKeeperServer.commonFolder.withLock { $0 }) }
        return zooKeeper
    }

    /// A server that lives as long as the tests do.
    static func shared() async throws -> ZooKeeperServer { try await common.value }

    /// Where it is: host and port.
    var address: String { "127.0.0.1:\(server.port)" }

    /// A path below which no test has locks yet.
    static var newFolder: String { "/locks-\(UUID().uuidString.lowercased())" }

    /// A command with its locks on this server.
    ///
    /// - Parameters:
    ///   - folder: Where the locks are.
    ///   - user: What comes before the address: `name@`.
    ///   - session: The session timeout. If it is long, a machine that is busy with something else does no harm.
    ///   - options: What comes at the end of the URL.
    /// - Returns: The command.
    func tool(folder: String = newFolder, user: String = "", session: String = "20s", _ options: String...)
        -> CommandLineTool
    {
        let stranger = Stranger { name in
            let kazoo = try self.kazoo("\(folder)/\(name)")
            return { try await kazoo.release() }
        } delete: { name in
            try await self.delete("\(folder)/\(name)")
        }
        let query = (["session-timeout=\(session)"] + options).joined(separator: "&")
        return CommandLineTool(store: "zookeeper://\(user)\(address)\(folder)?\(query)", stranger: stranger)
    }

    func kill() async throws { try await server.kill() }

    /// Stops it (`SIGSTOP`): it takes connections, and never answers.
    func pause() { server.process.signal(SIGSTOP) }

    // MARK: Strangers

    /// Starts kazoo's lock, which waits for a folder's lock, writes `held`, and gives it back when it is sent a line.
    ///
    /// - Parameters:
    ///   - path: The folder.
    ///   - options: See `kazoolock.py`.
    /// - Returns: The process.
    /// - Throws: If the program is missing.
    func kazoo(_ path: String, _ options: [String] = ["--pattern=-lock-"]) throws -> RunningProcess {
        try Self.python("kazoolock.py", ["hold"] + options + [address, path])
    }

    /// Deletes a node, with all that is below it, as a stranger does.
    private func delete(_ path: String) async throws {
        let inspector = try Self.python("inspector.py", [address])
        inspector.send(#"["delete", "\#(path)", true]"#)
        try await inspector.waitForOutput("}")
        try #require(!inspector.output.contains("error"), "\(inspector.output)")
    }

    private static func python(_ program: String, _ words: [String]) throws -> RunningProcess {
        let path = "\(PackageRoot.path)/.venv/bin/python3"
        try #require(FileManager.default.isExecutableFile(atPath: path), "\(path) is missing: run scripts/test once")
        return try RunningProcess(
            [path, "-B", "\(PackageRoot.path)/Tests/ZooKeeperServerSupport/Peers/\(program)"] + words
        )
    }

    private static func command() throws -> [String] {
        try [JavaProgram.executable("java")] + JavaProgram.options + [
            "-Dzookeeper.forceSync=no", "-cp", JavaProgram.classPath(["zookeeper", "slf4j-simple"]),
            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
        ]
    }
}
