import ArgumentParser
import DistributedLocks

/// The traces of a variable that is empty, is not expanded, or has the line end of a file. With them the command would
/// run under the wrong lock, or a job would be skipped for ever with exit code 0.
extension Invocation {
    /// For a program in the place of the name. A shell (`dlock run -- sh job.sh`) is refused; another program
    /// (`dlock run -- ls /tmp`) may be meant.
    var nameMistake: String {
        """
        "\(name)" is taken as the name of the lock; is a variable before it empty? If the name is right, write \
        dlock \(verb.rawValue) NAME -- COMMAND
        """
    }

    /// Refuses the clear mistakes, with `ValidationError`.
    func refuseMistakes(in line: OptionReader<Self>) throws {
        if isNameMeantAsShell { throw ValidationError(nameMistake) }
        if leases.isEmpty { try request.names.forEach(NameArgument.checkEnds) }
        if let slot = slotText, let mistake = ControlCharacter.mistake(in: slot, called: "slot") {
            throw ValidationError(mistake)
        }
        if let slot = line.separateValues[RunOption.slot.name], Placeholder.occurs(in: slot) {
            throw ValidationError("\(Self.placeholderMistake(in: slot)). If the slot is right, write --slot=VALUE")
        }
    }

    /// Warns of a doubtful slot that was not refused.
    func warnOfSlot() {
        guard let slot = slotText else { return }
        // Also with --quiet: a stray blank would make another slot, and repeat its run.
        NameArgument.warn(of: slot)
        // Units and manifests often write all options as `--option=VALUE`.
        if !request.quiet, Placeholder.occurs(in: slot) {
            Console.error("warning: \(Self.placeholderMistake(in: slot))")
        }
    }

    private var slotText: String? { job.slot.map { String(decoding: ForeignText.decode($0), as: UTF8.self) } }

    private static func placeholderMistake(in slot: String) -> String {
        """
        the slot \(slot.debugDescription) has a placeholder that no shell has expanded, so it never changes and the \
        command runs only once; use sh -c 'exec dlock …', or --once-each
        """
    }
}
