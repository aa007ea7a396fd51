import ArgumentParser
import DistributedLocks

/// A command line of `dlock hold`.
struct HoldArguments: Sendable {
    var request: Request
    var limits = HoldLimits()
    var descriptor: Int32 = -1
    var printsEnvironment = false

    /// Reads and checks the words after `hold`.
    ///
    /// - Throws: `ValidationError`, or ``ParserOption``.
    static func read(_ words: some Collection<ByteString>) throws -> HoldArguments {
        let line = try OptionReader(words, of: "hold", options: CommandOption.ofHold)
        guard let name = line.operands.first else { throw ValidationError("no lock was named: dlock hold --fd 9 NAME") }
        guard line.operands.count == 1 else {
            throw ValidationError("options go before the name, and nothing follows it; 'dlock run' runs a command")
        }
        do {
            var arguments = try HoldArguments(request: Request(name: LockName(bytes: name.bytes)))
            try line.apply(to: &arguments)
            try arguments.validate()
            return arguments
        } catch let error as LockError {
            throw ValidationError(error.description)
        }
    }

    private func validate() throws {
        guard descriptor >= 0 else {
            throw ValidationError("--fd needs the number of a descriptor: exec 9>>FILE; dlock hold --fd 9 NAME")
        }
        if printsEnvironment, descriptor == 1 {
            throw ValidationError("--print-env would write into the file of --fd 1; use another descriptor")
        }
        if request.conflictExitCode == 0 {
            throw ValidationError(
                "with -E 0 the script would continue without the lock; remove it, and test for exit code 75"
            )
        }
        try request.names.forEach(NameArgument.checkEnds)
        try request.validate()
        try limits.validate()
        let hasChoice = request.pool.resources.count > request.pool.count ?? 1
        if hasChoice, !printsEnvironment {
            throw ValidationError("the script could not know which resource of --one-of it has; add --print-env")
        }
    }

    /// Refuses the default store where other users or machines probably take part.
    func checkStore(for handle: HoldHandle) throws {
        try request.checkStore()
        if !handle.isOwnFile { try request.choice.checkIsNamed(for: "a hold on another user's file") }
    }
}

extension CommandOption<HoldArguments> {
    static let descriptor = Self(
        "fd",
        value: "number",
        help: "Hold the lock until the last copy of this descriptor is closed. Open it for writing, as with 9>>FILE."
    ) { $1.descriptor = try number($0) }
    static let printEnvironment = Self(
        "print-env",
        help: "Print DLOCK_TOKEN, DLOCK_RESOURCE and the other variables of 'dlock run', quoted for eval."
    ) { $1.printsEnvironment = true }

    private static let ofRequest: [CommandOption<Request>] = [
        .store, .wait, .noWait, .conflictExitCode, .shared, .exclusive, .permits, .also, .oneOf, .count, .pick, .next,
        .ttl, .label, .quiet,
    ]

    static let ofHold =
        [descriptor, printEnvironment] + of(\.request, ofRequest) + of(\.limits, [.holdAtMost, .killAfter])
}
