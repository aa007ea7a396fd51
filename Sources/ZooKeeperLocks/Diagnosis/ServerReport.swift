import DistributedLocks
import NIOCore
import NetworkSupport

/// What one server says of itself in reply to the four-letter words `srvr` and `conf`. Servers allow only `srvr`,
/// unless `4lw.commands.whitelist` says otherwise.
struct ServerReport: Sendable {
    let server: ServerName
    /// The reply to `srvr`; `nil` if there is none.
    var state: String?
    /// The reply to `conf`.
    var settings: [String: String] = [:]
    /// How many addresses the name has.
    var addressCount = 1

    private static let longestReply = 65_536

    /// Whether the server answers, and has not said that it lacks a leader.
    var isServing: Bool { state?.contains("not currently serving") == false }

    /// `standalone`, `leader`, `follower` or `observer`.
    var mode: String? { state?.fields(separatedBy: ":")["Mode"] }

    /// For example `3.8.0`.
    var version: String? {
        state?.fields(separatedBy: ":")["Zookeeper version"].map { String($0.prefix { $0 != "-" }) }
    }

    /// Asks all servers of a URL at once.
    static func collect(_ configuration: ZooKeeperConfiguration, on platform: ClientPlatform) async -> [ServerReport] {
        await withTaskGroup(of: ServerReport.self) { group in
            for server in configuration.serverNames {
                group.addTask { await report(of: server, within: configuration.requestTimeout, platform) }
            }
            return await group.reduce(into: []) { $0.append($1) }.sorted { "\($0.server)" < "\($1.server)" }
        }
    }

    /// The report of the first address that answers.
    private static func report(
        of server: ServerName,
        within time: Duration,
        _ platform: ClientPlatform
    ) async -> ServerReport {
        let endpoints =
            (try? await platform.executor.eventLoop.flatSubmit { platform.dialer.resolve(server) }.get()) ?? []
        for endpoint in endpoints.prefix(4) where !Task.isCancelled {
            guard let state = await ask("srvr", endpoint, within: time, platform) else { continue }
            let settings = await ask("conf", endpoint, within: time, platform)?.fields(separatedBy: "=") ?? [:]
            return ServerReport(server: server, state: state, settings: settings, addressCount: endpoints.count)
        }
        return ServerReport(server: server)
    }

    /// Sends a word on a connection of its own. The server ends the connection after its reply.
    private static func ask(
        _ word: String,
        _ endpoint: Endpoint,
        within time: Duration,
        _ platform: ClientPlatform
    ) async -> String? {
        let (loop, reply) = (platform.executor.eventLoop, Latch<String>())
        let timers = Timers(clock: platform.clock, executor: platform.executor)
        timers.schedule(at: platform.clock.now.advanced(by: time)) { reply.open("") }
        let opened = loop.flatSubmit {
            var bytes = ByteBuffer()
            let receiver = TransportReceiver(
                onBytes: { if bytes.readableBytes < longestReply { bytes.writeImmutableBuffer($0) } },
                onEnd: { _ in reply.open(String(buffer: bytes)) }
            )
            return platform.dialer.open(endpoint, receiver)
        }
        opened.whenSuccess { $0.write(ByteBuffer(string: word)) }
        opened.whenFailure { _ in reply.open("") }
        let text = try? await reply.value()
        opened.whenSuccess { $0.close() }
        timers.close()
        return text == "" ? nil : text
    }
}
