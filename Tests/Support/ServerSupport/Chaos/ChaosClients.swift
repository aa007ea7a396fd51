/// One process of each ``LanguageClient``, whose `dlock serve` is killed and stopped now and then.
struct ChaosClients: Sendable, CustomStringConvertible {
    let peers: ChaosPeers

    /// Starts them. They wait to begin, and then contend for `name`.
    init(at url: String, _ name: String, for duration: Duration) throws {
        let log = try ContestLog()
        // The disturber needs `pidfd_send_signal`, which the Python of scripts/minimum-versions lacks.
        let disturber = [LanguageClient.installedPython, "\(LanguageClient.peers)/disturber.py"]
        let processes = try LanguageClient.allCases.map { client in
            let arguments = [name, "\(duration / .seconds(1))", log.path, client.rawValue]
            return try PeerProcess(disturber + client.peer("contender", store: url) + arguments)
        }
        peers = ChaosPeers(name, log, processes, learnOfLoss: true)
    }

    /// A line for each, once they have ended.
    var description: String {
        let counts = peers.log.counts
        let lines = zip(LanguageClient.allCases, peers.processes).map { client, process in
            "client \(client): \(counts[client.rawValue] ?? 0) holds; \(process.lines.last ?? "")"
        }
        return lines.joined(separator: "\n")
    }
}
