import Configuration
import DistributedLocks
import Foundation
import Hummingbird
import LockStores
import Logging
import ServiceLifecycle
import UnixSignals

@main struct OrderServer {
    static func main() async {
        let logger = Logger(label: "orders")
        do {
            try await run(ConfigReader(provider: EnvironmentVariablesProvider()), logger)
        } catch {
            logger.critical("\(error)")
            exit(1)
        }
    }

    /// Serves until TERM or INT. The three closures stand for your work.
    private static func run(_ reader: ConfigReader, _ logger: Logger) async throws {
        var configuration = LockConfiguration()
        configuration.logger = logger
        let locks = try LockService(reader: reader.scoped(to: "dlock"), configuration: configuration)

        let router = makeRouter(locks) { order, token in
            logger.info("shipping order \(order) with token \(token)")
            try await Task.sleep(for: .seconds(3))
        }
        let report = try makeReport(locks) { token in logger.info("sending the report with token \(token)") }
        let relay = try makeRelay(locks) { term in logger.info("forwarding the outbox in term \(term)") }

        let application = Application(
            router: router,
            configuration: ApplicationConfiguration(reader: reader.scoped(to: "http")),
            logger: logger
        )

        // Shutdown goes backwards: the job and the leader end, the last requests are answered, and the locks close.
        // As services of the application, they would end after the requests, so a run could still start late.
        let group = ServiceGroup(
            services: [locks, application, report, relay],
            gracefulShutdownSignals: [.sigterm, .sigint],
            logger: logger
        )
        try await group.run()
    }
}
