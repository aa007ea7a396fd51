import ArgumentParser
import DistributedLocks

/// `--sequence` and its options. Bad values throw `ValidationError`.
struct SequenceArguments: Sendable {
    var number: UInt64?
    var newestOnly = false
    var reset = false
    var exitCode: Int32?

    static func readNumber(_ text: String) throws -> UInt64 {
        let digits = text.withoutUnseenEnds
        if digits.first?.isNumber == true, let number = UInt64(digits) { return number }
        guard !digits.isEmpty else { throw ValidationError("it is empty; check that its variable is set") }
        guard !Placeholder.occurs(in: digits) else {
            throw ValidationError("no shell has expanded it; use double quotes, or sh -c 'exec dlock …'")
        }
        throw ValidationError("it must be a whole number from 0 to \(UInt64.max), such as that of a pipeline")
    }

    /// `isPlain` says whether the request is for an exclusive lock.
    func check(isPlain: Bool, rerun: Bool, goesNext: Bool) throws {
        guard !(goesNext && newestOnly) else { throw ValidationError("--next and --newest-only contradict each other") }
        guard number != nil else {
            guard newestOnly || reset || exitCode != nil else { return }
            throw ValidationError("--newest-only, --reset-sequence and --superseded-exit-code need --sequence")
        }
        guard isPlain else {
            throw ValidationError("--sequence cannot be combined with --shared, --permits or --one-of")
        }
        guard !(reset && rerun) else { throw ValidationError("--reset-sequence and --rerun contradict each other") }
        guard (0...255).contains(exitCode ?? 0) else {
            throw ValidationError("--superseded-exit-code must be between 0 and 255")
        }
    }

    /// `nil` without a number.
    func request(_ group: LockGroup, _ name: LockName, rerun: Bool) throws -> SequencedRequest? {
        let policy: SequencePolicy = reset ? .reset : rerun ? .rerun : newestOnly ? .newestOnly : .inOrder
        return try number.map { try SequencedRequest(group, name, number: $0, policy: policy) }
    }
}
