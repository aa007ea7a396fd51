import DistributedLocks
import NetworkSupport

/// How one claim comes to hold what it is for, as a value without I/O: an event goes in, the next step comes out.
protocol ClaimMachine: Sendable {
    typealias Step = ClaimStep
    typealias Outcome = RequestBatch.Outcome

    /// The paths of the nodes that certainly belong to the claim; `nil` if that is not known.
    var nodes: [String]? { get }
    /// Whether the servers have certainly made none of its nodes.
    var isTurnedDown: Bool { get }
    /// Whether ``ClaimStep/holding(_:)`` is the outcome of ``confirm()``.
    var isConfirmed: Bool { get }
    /// Whether a server has ever shown a holder or an earlier waiter in the claim's way.
    var wasBlocked: Bool { get }

    /// The most bytes that the claim's nodes take in its session at any time, apart from an upgrade.
    func sessionBytes(below chroot: String) -> Int

    /// Begins.
    mutating func begin() -> Step
    /// Begins with a search for the nodes that the claim may have already.
    mutating func search() -> Step
    /// What ``answered(_:)`` leads to in the present phase.
    mutating func next(after outcomes: [Outcome]) throws(Detour) -> Step
    /// The chroot exists.
    mutating func rootMade() -> Step
    /// The watch has fired, or the session has expired if there is no event.
    mutating func woken(by event: WatchEvent?) -> Step
    /// No event has come for a while, or the client has connected anew: events may be kept back.
    ///
    /// - Parameter connection: The number of the present connection.
    /// - Returns: What to do.
    mutating func unsure(on connection: Int) -> Step
    /// The wait limit of the claim has passed.
    mutating func outOfTime() -> Step
    /// The session has to be proved to live.
    mutating func confirm() -> Step
}

/// What a claim does next.
enum ClaimStep: Hashable, Sendable {
    /// Send these, one right after the other, and report with ``ClaimMachine/answered(_:)``. If one of them sets
    /// watches, these take the place of all earlier ones. Their events are to be reported with
    /// ``ClaimMachine/woken(by:)``, each when the claim waits.
    case send([Operation])
    /// Send the requests of a ``ChrootCreation``, and report with ``ClaimMachine/rootAnswered(_:)``.
    case makeRoot
    /// Certainly queued; go on with ``ClaimMachine/wait()``.
    case queued(Contention)
    /// Wait for the next event of the watches: ``ClaimMachine/woken(by:)``, ``ClaimMachine/unsure(on:)`` or
    /// ``ClaimMachine/outOfTime()``.
    case wait
    /// No predecessor exists. If the session is not proved to live for long enough, ask for more with
    /// ``ClaimMachine/confirm()``.
    case holding(ClaimNodes)
    /// The nodes are deleted again.
    case left(Contention)
    /// This cannot work. Nodes may have been made.
    case failed(ClaimFailure)
}

/// Why a claim cannot come to hold a lock.
enum ClaimFailure: Error, Hashable, Sendable {
    /// The server refuses.
    case server(ServerError)
    /// A request did not get through, and repeating it does not help or would take too long.
    case request(RequestFailure)
    /// The name is in use as a semaphore with another number of permits.
    case otherLimit(Int, wanted: Int)
    /// A server has answered something that cannot be.
    case unexpected(String)
}

/// A step that a claim takes instead of reading on: a request did not get through, or its answer leads elsewhere.
struct Detour: Error {
    let step: ClaimStep

    init(_ step: ClaimStep) { self.step = step }

    /// A server has answered something that cannot be.
    static func unexpected(_ reason: String) -> Detour { Detour(.failed(.unexpected(reason))) }
}

extension ClaimMachine {
    /// How often a claim begins anew before it fails.
    static var maximumRetries: Int { 100 }

    /// The requests of the last step have ended; there is one outcome for each, in their order.
    mutating func answered(_ outcomes: [Outcome]) -> Step {
        do throws(Detour) {
            return try next(after: outcomes)
        } catch {
            return error.step
        }
    }

    /// The requests of ``ClaimStep/makeRoot`` have ended. They are repeated if one did not get through.
    mutating func rootAnswered(_ outcomes: [Outcome]) -> Step {
        var answers: [Answer] = []
        do throws(Detour) {
            for outcome in outcomes { answers.append(try answer(outcome) { _ in .makeRoot }) }
        } catch {
            return error.step
        }
        if let error = ChrootCreation.failure(in: answers) { return .failed(.server(error)) }
        return rootMade()
    }

    /// The caller knows that the claim is queued.
    mutating func wait() -> Step { .wait }

    /// The answer to a request.
    ///
    /// - Parameters:
    ///   - outcome: The outcome of the request.
    ///   - retry: Makes the next step if the request did not get through.
    /// - Returns: The answer.
    /// - Throws: That step, or a failure that a repetition does not mend.
    mutating func answer(_ outcome: Outcome, _ retry: (inout Self) -> Step) throws(Detour) -> Answer {
        switch outcome {
        case .success(let answer): return answer
        case .failure(.unanswered), .failure(.notSent), .failure(.overdue): throw Detour(retry(&self))
        case .failure(let failure): throw Detour(.failed(.request(failure)))
        }
    }

    /// Reads the outcome of a transaction of no effect. Without its answer, what was sent after it may not have seen
    /// what a lost request has done.
    mutating func passBarrier(_ outcome: Outcome) throws(Detour) {
        if case .failure(let error) = try answer(outcome, { $0.search() }).result, !error.comesFromLeader {
            throw Detour(.failed(.server(error)))
        }
    }
}

extension Answer {
    /// The reply; `nil` if there is no such node.
    func reply() throws(Detour) -> Reply? {
        switch result {
        case .success(let reply): return reply
        case .failure(.noNode): return nil
        case .failure(let error): throw Detour(.failed(.server(error)))
        }
    }
}

extension Reply {
    /// The nodes that were listed.
    func children() throws(Detour) -> [String] {
        guard case .children(let nodes) = self else { throw .unexpected("the server has not listed nodes") }
        return nodes
    }

    /// What is known of a node.
    func stat() throws(Detour) -> Stat {
        guard case .stat(let stat) = self else { throw .unexpected("the server has not described a node") }
        return stat
    }

    /// What became of the steps of a transaction.
    func results() throws(Detour) -> [MultiResult] {
        guard case .results(let results) = self else { throw .unexpected("the server has not answered a transaction") }
        return results
    }
}
