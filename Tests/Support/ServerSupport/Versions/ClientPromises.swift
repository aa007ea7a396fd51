import Foundation
import TestSupport

/// The programs in `Tests/ClientPromises`, with one version of the clients and one of `dlock`.
struct ClientPromises: Sendable {
    static let folder = "\(PackageRoot.path)/Tests/ClientPromises"

    /// The releases that have such programs.
    static let released = ["bfcbb10", "4bc79b9"]

    /// The folder that has `JavaScript` and `Python`.
    var clients = "\(PackageRoot.path)/Clients"
    var dlock = CommandLineTool.path
    /// Adds a hold that lasts as long as this lease, and so needs renewals.
    var leaseToOutlast: Duration?

    /// Runs the programs of a release in Python, Node and Deno at once, and throws if one fails.
    func run(of commit: String, at url: String) async throws {
        let programs = "\(Self.folder)/\(commit)"
        let denoTest = ["test", "--allow-all", "--no-config", "--no-check"]
        let commands = [
            ["PYTHONPATH=\(clients)/Python", LanguageClient.pythonProgram, "-B", "\(programs)/promises.py"],
            LanguageClient.node.runtime + ["\(programs)/promises.mjs"],
            LanguageClient.deno.runtime + denoTest + ["\(programs)/promises.mjs"],
        ]
        var variables = ["DLOCK=\(dlock)", "DLOCK_STORE=\(url)", "DLOCK_CLIENTS=\(clients)"]
        if let leaseToOutlast { variables.append("DLOCK_LEASE_TO_OUTLAST=\(leaseToOutlast / .seconds(1))") }
        let processes = try commands.map { try PeerProcess(["env"] + variables + $0) }
        for process in processes { try await process.finished() }
    }
}
