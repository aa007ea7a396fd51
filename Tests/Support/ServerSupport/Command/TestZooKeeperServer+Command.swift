// Starts `dlock` and kazoo (the Python client of ZooKeeper) as processes that lock on a test server.
extension TestZooKeeperServer {
    /// A runner of `dlock` whose store is this server.
    ///
    /// - Parameters:
    ///   - folder: The ZooKeeper path below which the locks are.
    ///   - user: What comes before the address: `name@`.
    ///   - session: The session timeout. The default is long, so that a busy machine loses no session.
    ///   - options: Further query parameters of the URL, each as `name=value`.
    /// - Returns: The command.
    func tool(
        folder: String = SharedZooKeeper.freshPath(),
        user: String = "",
        session: String = "20s",
        _ options: String...
    ) -> CommandLineTool {
        let query = (["session-timeout=\(session)"] + options).joined(separator: "&")
        return CommandLineTool(store: "zookeeper://\(user)\(address)\(folder)?\(query)")
    }

    /// Starts a kazoo client that waits for a folder's lock, prints `held`, and releases the lock when it reads a line.
    ///
    /// - Parameters:
    ///   - path: The ZooKeeper path of the lock.
    ///   - options: Options of `kazoolock.py`. The default makes kazoo respect nodes with `-lock-` in their names.
    /// - Returns: The process.
    /// - Throws: If the program is missing.
    func kazoo(_ path: String, _ options: [String] = ["--pattern=-lock-"]) throws -> RunningProcess {
        try RunningProcess(PeerProcess.python("kazoolock.py") + ["hold"] + options + [address, path])
    }
}
