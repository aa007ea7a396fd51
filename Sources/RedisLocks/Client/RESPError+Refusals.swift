extension RESPError {
    /// Whether the server does not offer a command to any user. Each service has its own text for that.
    var isAboutMissingCommand: Bool {
        let text = description.lowercased()
        let marks = [
            "unknown command", "unknown subcommand", "not allowed", "not available", "not support", "unsupported",
            "disabled",
        ]
        return code != "NOPERM" && !isAboutState && marks.contains { text.contains($0) }
    }

    /// Whether the error is about the server's present state, and so says nothing of what it offers.
    var isAboutState: Bool {
        isTransient || isReadOnly || ["OOM", "MISCONF", "NOREPLICAS", "MOVED", "ASK"].contains(code)
    }
}
