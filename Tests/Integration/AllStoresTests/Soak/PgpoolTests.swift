import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// Pgpool-II before two servers. `scripts/test --soak` installs it.
@Suite(.enabled(if: sized(false, soak: true), "run scripts/test --soak")) struct PgpoolTests {
    private struct Pgpool: TestServer {
        let process: ServerProcess

        /// Reads go to the second server.
        init(_ servers: [TestPostgres], mode: String) throws {
            process = try ServerProcess(hasTLS: false, disk: nil)
            var settings = [
                "backend_clustering_mode": mode, "listen_addresses": "127.0.0.1", "port": "\(port)",
                "pcp_listen_addresses": "",
                "pid_file_name": folder.file("pid"), "sr_check_user": "admin", "sr_check_database": "shop",
                // The default is a file in /etc. The role of these tests needs no password.
                "pool_passwd": "",
            ]
            for name in ["socket_dir", "unix_socket_directories", "pcp_socket_dir", "logdir"] {
                settings[name] = folder.path
            }
            for (index, server) in servers.enumerated() {
                settings["backend_hostname\(index)"] = "127.0.0.1"
                settings["backend_port\(index)"] = "\(server.port)"
                settings["backend_weight\(index)"] = "\(index)"
            }
            let files = [
                "-f", try folder.file("pgpool.conf", settings.map { "\($0) = '\($1)'\n" }.joined()), "-F",
                try folder.file("pcp.conf", ""),
            ]
            try Unprivileged.own(folder.path)
            try process.launch(Unprivileged.words + ["/usr/sbin/pgpool", "-n"] + files)
            try process.wait { log.contains("successfully started") }
        }
    }

    @Test(arguments: ["streaming_replication", "native_replication", "snapshot_isolation"])
    func `Locks work beside a lagging standby, and statement replication is refused`(_ mode: String) async throws {
        let streams = mode == "streaming_replication"
        try await TestPostgres.with { first in
            // The standby lags, so that a read which is sent there gives a wrong answer.
            try await TestPostgres.with(
                .system,
                .init(settings: ["recovery_min_apply_delay = 1h"], primary: streams ? first.port : nil)
            ) { second in
                let pgpool = try await onFreePorts { try await blocking { try Pgpool([first, second], mode: mode) } }
                try await withCleanup({ try await blocking { pgpool.process.end(.quit) } }) {
                    let url = first.schema.url(as: "admin", at: pgpool.address)
                    guard !streams else { return try await expectHandOver(of: { try PostgresStore(url) }, after: {}) }
                    await expectError("storeFailed", saying: mode) { try await first.schema.lockOnce(at: url) }
                    try await StoreKind.postgres.diagnose(url).expect(.unfit, "connection", saying: mode)
                }
            }
        }
    }
}
