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

    /// Refuses a name that is to be locked or awaited, if it has a control character at an end. Queries and forced
    /// releases take any name, since the libraries can lock it.
    static func checkEnds(of name: LockName) throws {
        if let mistake = ControlCharacter.mistake(in: name.text, called: "name") { throw ValidationError(mistake) }
    }

    /// Warns of a name that begins or ends with another invisible character, such as a blank.
    static func warn(of text: String) {
        guard let sign = text.unseenSign else { return }
        Console.error(
            "warning: the name \(text.debugDescription) begins or ends with \(sign), which is a part of the name"
        )
    }

    func validate() throws {
        try Self.check([name])
    }
}
