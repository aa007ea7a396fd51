import DistributedLocks

extension RESPError {
    /// Whether the server refuses writes since too few replicas are connected.
    var lacksReplicas: Bool { code == "NOREPLICAS" }

    /// Whether the server cannot answer at the moment, but will later without an operator.
    var isTransient: Bool {
        switch code {
        // The server has become a replica while it waited for one.
        case "UNBLOCKED": true
        case "LOADING", "BUSY", "MASTERDOWN", "TRYAGAIN", "CLUSTERDOWN": true
        default: isConnectionLimit
        }
    }

    /// Whether the server has no room for another client. Each service has its own words for that.
    var isConnectionLimit: Bool {
        // An error that quotes a key or a command can have any word in it.
        guard !isInsideScript, !message.contains(where: { "'`{".contains($0) }) else { return false }
        let text = description.lowercased()
        return ["clients", "connection"].contains { text.contains($0) }
            && ["max", "too many", "limit"].contains { text.contains($0) }
    }

    /// Whether the keys of a request were in several hash slots. Proxies put `ERR` before the code.
    var isCrossSlot: Bool { code == "CROSSSLOT" || message.hasPrefix("CROSSSLOT") }

    /// The line at which a script has stopped.
    var scriptLine: Int? {
        message.firstRange(of: "user_script:").flatMap { Int(message[$0.upperBound...].prefix(while: \.isNumber)) }
    }

    /// The error without its place in a script. Redis 6 puts `ERR Error running script (…): @user_script:1: -` before
    /// it, later versions ` script: …, on @user_script:1.` behind it.
    var insideScript: RESPError {
        if let range = message.firstRange(of: " script: "), message[range.upperBound...].contains("@user_script:") {
            return RESPError(code: code, message: String(message[..<range.lowerBound]), isInsideScript: true)
        }
        guard code == "ERR", message.hasPrefix("Error running script") else { return self }
        if let range = message.firstRange(of: ": -") {
            var error = RESPError(text: String(message[range.upperBound...]))
            error.isInsideScript = true
            return error
        }
        guard let range = message.firstRange(of: "The user executing the script can't") else { return self }
        return RESPError(code: code, message: String(message[range.lowerBound...]), isInsideScript: true)
    }

    /// Whether the request has certainly changed nothing.
    ///
    /// A script may have come to its middle when it is stopped. But a server that cannot write at all (no memory, no
    /// replicas, no disk) refuses the first command that writes.
    var isCertainRefusal: Bool {
        switch code {
        case "OOM", "MISCONF", "NOREPLICAS", "READONLY": true
        default: isTransient || !(isInsideScript || message.contains("script"))
        }
    }

    /// Whether the server is a replica now.
    var isReadOnly: Bool { code == "READONLY" || message.hasPrefix("WAIT cannot be used with replica instances") }

    /// The error for users.
    ///
    /// - Parameters:
    ///   - store: The label of the store.
    ///   - activity: The request that failed.
    /// - Returns: An error that says what the user can do about it.
    func lockError(store: String, doing activity: String) -> LockError {
        guard self != .unknownEndpoint else { return .unreachable(store: store, reason: message) }
        let error = explanation(store: store, doing: activity)
        // A proxy may send an error that begins with any word.
        let isCode = !code.isEmpty && code.utf8.allSatisfy { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) }
        return isCode ? error.caused(by: .server(code: code)) : error
    }

    private func explanation(store: String, doing activity: String) -> LockError {
        switch code {
        case "NOAUTH":
            .denied(
                store: store,
                reason: "it requires a user or password (\(self)); name them, preferably with password-file"
            )
        case "WRONGPASS":
            .denied(store: store, reason: "the user name or the password is wrong, or the user is disabled")
        case "NOPERM",
            _
        where message.hasPrefix("ACL failure in script") || message.hasPrefix("The user executing the script can't"):
            .denied(store: store, reason: "\(activity): \(message); see the ACL rules in the documentation")
        case _ where isReadOnly:
            .unreachable(store: store, reason: "it is a read-only replica")
        case "OOM":
            .storeFailed(store: store, reason: "it is out of memory (\(message)); raise maxmemory, or store less data")
        case "MISCONF":
            .storeFailed(store: store, reason: "it refuses writes since it cannot save its data (\(message))")
        case "NOREPLICAS":
            .storeFailed(store: store, reason: "it refuses writes since it has too few replicas")
        // The server's own text is so long that its advice would be cut out.
        case "DENIED" where message.contains("protected mode"):
            .storeFailed(
                store: store,
                reason: "it is in protected mode, and refuses other machines; give its default user a password"
            )
        case "MOVED", "ASK":
            .unsupported(
                store: store,
                feature: "servers that are part of a cluster, unless the URL is redis+cluster://host"
            )
        case _ where isCrossSlot:
            .unsupported(
                store: store,
                feature: "this name, whose keys are on several shards; leave out } or add a hash tag, such as {orders}"
            )
        case _ where isConnectionLimit:
            .unreachable(store: store, reason: "it has no room for another client (\(message))")
        case _ where isTransient:
            .unreachable(store: store, reason: "it cannot answer now (\(self))")
        case _ where message.hasPrefix("SELECT is not allowed in cluster mode"):
            .unsupported(store: store, feature: "databases in a cluster before Valkey 9; use ?prefix= instead")
        case _ where message.hasPrefix("unknown command"):
            .storeFailed(
                store: store,
                reason:
                    "it does not know the command \(unknownCommand), which locks need; has it been renamed or is there a proxy?"
            )
        case "ERR" where isInsideScript:
            .storeFailed(store: store, reason: "\(activity): \(self); dlock doctor checks what the server allows")
        default:
            .storeFailed(store: store, reason: "\(activity): \(self)")
        }
    }

    /// The command that the server does not know.
    private var unknownCommand: String {
        let words = message.split { $0 == "'" || $0 == "`" || $0 == "," }
        return words.count > 1 ? String(words[1]) : "it was sent"
    }
}
