import DistributedLocks
import NetworkSupport

@testable import ZooKeeperLocks

/// Numbers the states of the product's ``Contender``, so that the search can compare them, and runs each transition once.
final class ContenderTable {
    /// What the store can tell a contender.
    enum Input: Hashable {
        case begin
        case answered([Outcome])
        case woken(WatchEvent?)
        case unsure(connection: Int)
        case outOfTime
        case confirm
    }

    /// The outcome of one request.
    enum Outcome: Hashable {
        case answer(Result<Reply, ServerError>, session: Int64)
        case unanswered
        case notSent
    }

    /// A contender, and the step that it has asked for.
    struct Entry {
        let contender: Contender
        let step: ClaimStep
    }

    private struct Transition: Hashable {
        let state: Int
        let input: Input
    }

    private var entries: [Entry] = []
    private var numbers: [String: Int] = [:]
    private var transitions: [Transition: Int] = [:]

    subscript(state: Int) -> Entry { entries[state] }

    /// Returns the state of a contender that has not begun.
    func add(_ contender: Contender) -> Int {
        number(of: Entry(contender: contender, step: .wait))
    }

    /// The state that follows an input.
    func state(after input: Input, in state: Int) -> Int {
        let transition = Transition(state: state, input: input)
        if let known = transitions[transition] { return known }
        var contender = entries[state].contender
        var step = Self.apply(input, to: &contender)
        if case .queued = step { step = contender.wait() }
        let next = number(of: Entry(contender: contender, step: step))
        transitions[transition] = next
        return next
    }

    private func number(of entry: Entry) -> Int {
        let description = Self.describe(entry)
        if let known = numbers[description] { return known }
        numbers[description] = entries.count
        entries.append(entry)
        return entries.count - 1
    }

    /// Reflection includes every field, also those that are added later. A set is sorted, since its order is random.
    private static func describe(_ entry: Entry) -> String {
        var contender = entry.contender
        let watched = contender.watched.sorted()
        contender.watched = []
        return "\(contender) \(watched) \(entry.step)"
    }

    private static func apply(_ input: Input, to contender: inout Contender) -> ClaimStep {
        switch input {
        case .begin: contender.begin()
        case .answered(let outcomes): contender.answered(outcomes.map(batchOutcome))
        case .woken(let event): contender.woken(by: event)
        case .unsure(let connection): contender.unsure(on: connection)
        case .outOfTime: contender.outOfTime()
        case .confirm: contender.confirm()
        }
    }

    private static func batchOutcome(_ outcome: Outcome) -> RequestBatch.Outcome {
        switch outcome {
        case .answer(let result, let session): .success(Answer(result: result, sessionID: session))
        case .unanswered: .failure(.unanswered("the connection is lost"))
        case .notSent: .failure(.notSent("there is no connection"))
        }
    }
}
