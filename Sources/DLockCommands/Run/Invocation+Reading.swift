import ArgumentParser
import DistributedLocks

extension Invocation {
    /// The word before the options.
    enum Verb: String, Sendable {
        case run
        case lead

        /// The options that the command has.
        var options: [RunOption] { self == .run ? RunOption.ofRun : RunOption.ofLead }
    }

    /// Reads and checks the words after the verb.
    ///
    /// - Throws: `ValidationError`, or ``ParserOption``.
    static func read(_ arguments: some Collection<ByteString>, _ verb: Verb = .run) throws -> Invocation {
        let line = try OptionReader(arguments, of: verb.rawValue, options: verb.options) { word, option in
            // A shell splits `--lease $leases` into several words.
            option.name == RunOption.lease.name && DetachedLease(word.text) != nil
        }
        let hasLease = line.given.contains { $0.option.name == RunOption.lease.name }
        do {
            let invocation = try hasLease ? step(line) : named(line, verb)
            try invocation.validate()
            try invocation.refuseMistakes(in: line)
            return invocation
        } catch let error as LockError {
            throw ValidationError(error.description)
        }
    }

    /// A line whose words after the options begin with the name of the lock.
    private static func named(_ line: OptionReader<Self>, _ verb: Verb) throws -> Invocation {
        guard let name = line.operands.first else {
            throw ValidationError("no lock was named: dlock \(verb.rawValue) NAME -- COMMAND")
        }
        let request = try Request(name: LockName(bytes: name.bytes))
        var invocation = Invocation(request: request, words: Array(line.operands.dropFirst()), verb: verb)
        invocation.nameFollowsDashes = line.hasDashes
        try line.apply(to: &invocation)
        return invocation
    }

    /// A line with `--lease`, which has no name.
    private static func step(_ line: OptionReader<Self>) throws -> Invocation {
        for (option, _) in line.given where !RunOption.ofStep.contains(where: { $0.name == option.name }) {
            throw ValidationError("--lease and --\(option.name) contradict each other: the lock is held already")
        }
        let words = line.operands
        guard line.hasDashes || words.dropFirst().first != "--" else {
            throw ValidationError("--lease replaces the name: dlock run --lease LEASE -- COMMAND")
        }
        let command = (line.hasDashes && !words.isEmpty ? ["--"] : []) + words
        // The name is a placeholder until the options have been read.
        var invocation = try Invocation(request: Request(name: LockName("lease")), words: command)
        try line.apply(to: &invocation)
        invocation.leases = LeaseArgument.unique(invocation.leases)
        if let first = invocation.leases.first {
            let resource = HeldResource.all(in: invocation.leases).first { $0.lease == first }
            invocation.request.name = resource?.entry.name ?? first.name
        }
        return invocation
    }
}
