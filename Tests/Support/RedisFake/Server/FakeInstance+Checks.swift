extension FakeInstance {
    /// Checks whether a client's command may be carried out now.
    ///
    /// - Returns: The command.
    /// - Throws: ``FakeRefusal`` if it may not.
    func checked(_ words: [[UInt8]]) throws(FakeRefusal) -> FakeCommand {
        let name = words[0].keyword
        guard let command = commands[name] else {
            let arguments = words.dropFirst().prefix(20).map { "'\($0.wordText.prefix(128))' " }.joined()
            throw FakeRefusal(
                "ERR unknown command '\(words[0].wordText.prefix(128))', with args beginning with: \(arguments)"
            )
        }
        guard command.fits(words.count) else {
            throw FakeRefusal("ERR wrong number of arguments for '\(name)' command")
        }
        let isRefusedSubscription = redis.options.refusesSubscriptionsWhenFull && command.name.hasSuffix("subscribe")
        if troubles.isFull, command.traits.contains(.grows) || isRefusedSubscription {
            throw FakeRefusal(Self.fullText)
        }
        if command.traits.contains(.writes) { try checkWriting() }
        try checkState(command)
        return command
    }

    private func checkState(_ command: FakeCommand) throws(FakeRefusal) {
        if troubles.isLoading, !command.traits.contains(.whileLoading) {
            throw FakeRefusal("LOADING Redis is loading the dataset in memory")
        }
        if troubles.isBusy, !command.traits.contains(.whileBusy) {
            throw FakeRefusal(
                "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."
            )
        }
    }

    private func checkWriting() throws(FakeRefusal) {
        if let refusal = troubles.writeRefusal { throw FakeRefusal(refusal) }
        if primary != nil { throw FakeRefusal("READONLY You can't write against a read only replica.") }
    }

    private static let fullText = "OOM command not allowed when used memory > 'maxmemory'."

    /// Carries out a command of a script.
    func carryOutInScript(_ words: [[UInt8]]) -> FakeReply {
        guard let connection = running.connection, let name = words.first?.keyword else {
            return .error("ERR no client")
        }
        guard let command = commands[name] else {
            return .error("ERR Unknown Redis command called from script")
        }
        guard command.fits(words.count) else {
            return .error("ERR Wrong number of args calling Redis command from script")
        }
        if command.traits.contains(.notInScripts) {
            return .error("ERR This Redis command is not allowed from script")
        }
        guard (try? checkSlot(of: command.keys(words), isAsking: running.isAsking)) != nil else {
            return .error("ERR Script attempted to access a non local key in a cluster node")
        }
        running.steps += 1
        do throws(FakeRefusal) {
            if command.traits.contains(.writes) { try checkWriting() }
            // A script that has begun to write is let go on.
            if command.traits.contains(.grows), troubles.isFull, !running.hasWritten {
                throw FakeRefusal(Self.fullText)
            }
        } catch {
            return error.reply
        }
        if command.traits.contains(.writes) { running.hasWritten = true }
        return carryOut(command, FakeCall(words: words, instance: self, connection: connection, isInScript: true))
    }
}
