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
    /// At how many addresses of the name a server serves and votes.
    var voterCount = 0
    /// The addresses of the name at which a server serves.
    var servingEndpoints: [Endpoint] = []

    private static let longestReply = 65_536

    /// Whether the server answers, and has not said that it lacks a leader.
    var isServing: Bool { state?.contains("not currently serving") == false && mode != "read-only" }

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

    /// The report of the first address that serves, or else answers.
    private static func report(
        of server: ServerName,
        within time: Duration,
        _ platform: ClientPlatform
    ) async -> ServerReport {
        let endpoints =
            (try? await platform.executor.eventLoop.flatSubmit { platform.dialer.resolve(server) }.get()) ?? []
        let reports = await withTaskGroup(of: (place: Int, report: ServerReport).self) { group in
            for (place, endpoint) in endpoints.prefix(16).enumerated() {
                group.addTask {
                    var report = ServerReport(server: server)
                    report.state = await ask("srvr", endpoint, within: time, platform)
                    guard report.state != nil else { return (place, report) }
                    report.settings =
                        await ask("conf", endpoint, within: time, platform)?.fields(separatedBy: "=") ?? [:]
                    return (place, report)
                }
            }
            return await group.reduce(into: []) { $0.append($1) }.sorted { $0.place < $1.place }.map(\.report)
        }
        var report =
            reports.first(where: \.isServing) ?? reports.first { $0.state != nil } ?? ServerReport(server: server)
        report.voterCount = reports.count { $0.isServing && $0.mode != "observer" }
        report.servingEndpoints = zip(endpoints, reports).filter(\.1.isServing).map(\.0)
        return report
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
