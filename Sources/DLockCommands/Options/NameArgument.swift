import ArgumentParser
import DistributedLocks

/// The name of a lock on the command line.
struct NameArgument: ParsableArguments {
    /// The name as ``ForeignText``, since it may have any bytes.
    @Argument(help: "The name of the lock.")
    var name: String

    /// The name that was given.
    var lockName: LockName {
        get throws(LockError) { try Self.lockName(name) }
    }

    /// The lock name for an argument as the parser has it.
    static func lockName(_ text: String) throws(LockError) -> LockName {
        try LockName(bytes: ForeignText.decode(text))
    }

    /// Refuses names that no lock can have.
    static func check(_ names: [String]) throws {
        do {
            for name in names { _ = try lockName(name) }
        } catch {
            throw ValidationError(error.description)
        }
    }

    /// Warns of names that begin or end with an invisible character: `deploy` and `deploy` with a line end are two
    /// locks.
    ///
    /// - Parameter names: The names as the parser has them.
    static func warn(of names: [String]) {
        for name in names { warn(ofDecoded: String(decoding: ForeignText.decode(name), as: UTF8.self)) }
    }

    /// The same for the text of one name.
    static func warn(ofDecoded text: String) {
        guard let sign = text.unseenSign else { return }
        Console.error(
            "warning: the name \(text.debugDescription) begins or ends with \(sign), which is a part of the name"
        )
    }

    func validate() throws {
        try Self.check([name])
    }
}
