import NetworkSupport

/// Tells from a server's settings whether it accepts connections of other machines.
enum ServerReach {
    /// Redis 6.2 takes one setting in a command.
    static let commands = ["bind", "protected-mode"].map { RedisCommand("CONFIG", "GET", $0) }

    /// Reads the replies to ``commands``. A server that hides its settings may accept any machine.
    ///
    /// - Parameters:
    ///   - replies: The replies.
    ///   - version: The version of the server.
    ///   - hasLogin: Whether this client logs in. Protected mode applies only while none has to.
    /// - Returns: Whether the server accepts only its own machine.
    static func isOwnMachine(_ replies: [RESPValue], version: String, hasLogin: Bool) -> Bool {
        guard replies.count == commands.count, let bind = replies[0]["bind"]?.text else { return false }
        // A dash marks an address that may be missing.
        let hosts = bind.split(separator: " ").map { HostAddress(host: String($0.trimmingPrefix("-")), port: 0) }
        if !hosts.isEmpty, hosts.allSatisfy({ $0.scope == .loopback }) { return true }
        // In Redis 6, `bind` turns protected mode off.
        let isProtected = replies[1]["protected-mode"]?.text == "yes" && (hosts.isEmpty || !version.hasPrefix("6."))
        return isProtected && !hasLogin
    }
}
