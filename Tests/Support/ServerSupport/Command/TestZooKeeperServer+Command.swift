// Starts `dlock` and kazoo as processes that lock on a test server.
extension TestZooKeeperServer {
    /// A command with its locks on this server.
    ///
    /// - Parameters:
    ///   - folder: Where the locks are.
    ///   - user: What comes before the address: `name@`.
    ///   - session: The session timeout. If it is long, a machine that is busy with something else does no harm.
    ///   - options: What comes at the end of the URL.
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
    ///   - path: The folder.
    ///   - options: See `kazoolock.py`.
    /// - Returns: The process.
    /// - Throws: If the program is missing.
    func kazoo(_ path: String, _ options: [String] = ["--pattern=-lock-"]) throws -> RunningProcess {
        try RunningProcess(PeerProcess.python("kazoolock.py") + ["hold"] + options + [address, path])
    }
}
