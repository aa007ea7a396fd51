import Foundation
import Synchronization
import TestSupport

/// A real server of ZooKeeper.
///
/// ```swift
/// try await TestZooKeeperServer.with { server in
///     let inspector = try server.inspector()
///     try await inspector.create("/x")
/// }
/// ```
///
/// A test that does not disturb the server takes the one of ``SharedZooKeeper`` instead, which is quicker.
final class TestZooKeeperServer: TestServer {
    let options: Options
    /// Its part in a ``TestEnsemble``.
    let place: Place?
    let process: ServerProcess
    /// Ends with the server's data.
    private let lastInspector = Mutex<ZooKeeperInspector?>(nil)

    /// Does not start it.
    init(_ options: Options = Options(), place: Place? = nil) throws {
        self.options = options
        self.place = place
        process = try ServerProcess(hasTLS: options.tls != nil, disk: options.disk)
        try wipe()
        try writeKeyStore()
        if !options.saslUsers.isEmpty { try writeSASLUsers(options.saslUsers) }
        let lines = configuration.sorted { $0.key < $1.key }.map { "\($0)=\($1)\n" }
        try folder.write(lines.joined(), to: "zoo.cfg")
    }

    /// Runs a server as long as the body runs, however that ends.
    ///
    /// - Parameters:
    ///   - options: How to start it.
    ///   - body: Gets the server, which is ready.
    /// - Returns: What the body returns.
    /// - Throws: What the body throws, or if there is no such server, or if it does not start.
    static func with<Value>(
        _ options: Options = Options(),
        _ body: (TestZooKeeperServer) async throws -> Value
    ) async throws -> Value {
        let server = try await started(options)
        return try await withCleanup({ try await server.kill() }) { try await body(server) }
    }

    /// Starts one.
    static func started(_ options: Options) async throws -> TestZooKeeperServer {
        try await onFreePorts {
            let server = try TestZooKeeperServer(options)
            try await server.start()
            return server
        }
    }

    /// The port with TLS, once the server listens there.
    func securePort() async throws -> Int {
        guard let tlsPort else { throw TestFailure("the server has no TLS") }
        try await waitForSuccess(of: "the port") { close(try Descriptors.connect(tlsPort)) }
        return tlsPort
    }

    /// Writes the file with the server's key and certificate, as they are now in ``Options/tls``.
    func writeKeyStore() throws {
        guard let tls = options.tls?.certificates.server else { return }
        let parts = [tls.key, tls.certificate].map { String(decoding: Descriptors.contents($0), as: UTF8.self) }
        try folder.write(parts.joined(), to: "server.pem")
    }

    /// Writes the JAAS file with the passwords of the SASL users. The server reads it when it starts.
    func writeSASLUsers(_ users: [String: String]) throws {
        let entries = users.map { #""user_\#($0)"="\#($1)""# }.joined(separator: " ")
        let module = "org.apache.zookeeper.server.auth.DigestLoginModule"
        try folder.write("Server { \(module) required \(entries); };\n", to: "jaas.conf")
    }

    // MARK: Life

    /// Starts it, if it does not run, and waits until it serves clients.
    func start() async throws {
        try launch()
        try await waitUntilItServes()
    }

    /// Starts it, and does not wait.
    func launch() throws { try process.launch(command) }

    /// Waits until it serves clients.
    func waitUntilItServes() async throws {
        // What is asked too early is never answered.
        try await blocking { [self] in try process.wait { (try? mode(waitLimit: 1)) != nil } }
    }

    /// Kills it, if it runs, and starts it again on the same port.
    ///
    /// - Parameter keepingData: Whether it finds what it had written.
    /// - Throws: If it does not start.
    func restart(keepingData: Bool = true) async throws {
        try await kill()
        if !keepingData { try wipe() }
        try await start()
    }

    /// Removes all that it has written. Only while it does not run.
    func wipe() throws {
        lastInspector.withLock { $0 = nil }
        try process.emptyDataFolder()
        guard let place else { return }
        try "\(place.number)\n".write(toFile: "\(process.dataFolder)/myid", atomically: false, encoding: .utf8)
    }

    /// Who looks at the nodes, and changes them, independently of our own client. One for each server, made when it is
    /// asked for first.
    func inspector() throws -> ZooKeeperInspector {
        try lastInspector.withLock { last in
            let inspector = try last ?? ZooKeeperInspector(address)
            last = inspector
            return inspector
        }
    }
}
