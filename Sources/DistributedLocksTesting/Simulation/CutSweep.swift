/// The end of a connection at one request.
public struct SimulatedCut: Hashable, Sendable, CustomStringConvertible {
    /// The moment of the end, relative to the request.
    public enum Moment: String, Hashable, Sendable, CaseIterable {
        /// The request is lost.
        case beforeDelivery
        /// The server carries the request out, and its reply is lost.
        case beforeReply
        /// The reply has been sent, and arrives before the end of the connection.
        case afterReply
    }

    /// The request, counted from 1 in the order in which servers read requests, on whatever connection.
    public let request: Int
    /// When the connection ends.
    public let moment: Moment

    /// Makes a cut.
    public init(at request: Int, _ moment: Moment) {
        self.request = request
        self.moment = moment
    }

    /// The cut in words.
    public var description: String { "\(moment.rawValue) of request \(request)" }
}

/// The cuts of one run. Simulated servers count their requests with it, and ask it for the cut of each request.
public struct SimulatedCuts: Sendable {
    private let moments: [Int: SimulatedCut.Moment]
    /// How many requests were read.
    public private(set) var requests = 0

    /// Makes the cuts of a run that has not begun.
    public init(_ cuts: [SimulatedCut] = []) {
        moments = Dictionary(cuts.map { ($0.request, $0.moment) }) { first, _ in first }
    }

    /// A server is about to read another request.
    ///
    /// - Returns: When the connection ends; `nil` if it continues.
    public mutating func next() -> SimulatedCut.Moment? {
        requests += 1
        return moments[requests]
    }
}

/// Repeats a scene once for each request and each ``SimulatedCut/Moment``. So each request of a protocol is lost once,
/// is carried out without an answer once, and is answered once on a connection that ends.
///
/// A scene is a short run without other faults, whose requests come in the same order each time. The simulated servers
/// ask ``SimulatedCuts`` about every request.
///
/// ```swift
/// let report = CutSweep(reach: 5).run { cuts in
///     let simulation = MyScene(cuts)
///     simulation.run()
///     return CutSweep.Outcome(requests: simulation.servers.cuts.requests, violation: simulation.violation)
/// }
/// #expect(report.failures.isEmpty, "\(report)")
/// ```
public struct CutSweep: Sendable {
    /// The outcome of a scene.
    public struct Outcome: Sendable {
        /// How many requests the servers have read.
        public var requests: Int
        /// The first broken promise; `nil` if all were kept.
        public var violation: String?

        /// Makes an outcome.
        public init(requests: Int, violation: String?) {
            self.requests = requests
            self.violation = violation
        }
    }

    /// The longest distance between a cut and a second one, in requests; zero for single cuts only, `nil` for all
    /// requests that follow.
    public let reach: Int?
    /// The largest number of runs.
    public let maximumRuns: Int

    /// Makes a sweep.
    ///
    /// - Parameters:
    ///   - reach: The longest distance between a cut and a second one; `nil` for all requests that follow.
    ///   - maximumRuns: The largest number of runs; the report says whether that was enough.
    public init(reach: Int? = 0, maximumRuns: Int = 1_000_000) {
        self.reach = reach
        self.maximumRuns = maximumRuns
    }

    /// Runs a scene without cuts, and then with each cut.
    ///
    /// - Parameter tell: Runs the scene with some cuts.
    /// - Returns: The report.
    public func run(_ tell: ([SimulatedCut]) throws -> Outcome) rethrows -> Report {
        var report = Report()
        let whole = try report.tell([], tell)
        report.requests = whole.requests
        // A scene that fails without cuts shows nothing about them.
        guard whole.violation == nil else { return report }
        for first in Self.cuts(1, whole.requests) {
            guard report.runs < maximumRuns else { return report }
            let outcome = try report.tell([first], tell)
            let last = reach.map { min(outcome.requests, first.request + $0) } ?? outcome.requests
            guard outcome.violation == nil else { continue }
            for second in Self.cuts(first.request + 1, last) {
                guard report.runs < maximumRuns else { return report }
                _ = try report.tell([first, second], tell)
            }
        }
        report.isComplete = true
        return report
    }

    private static func cuts(_ first: Int, _ last: Int) -> [SimulatedCut] {
        guard first <= last else { return [] }
        return (first...last).flatMap { request in
            SimulatedCut.Moment.allCases.map { SimulatedCut(at: request, $0) }
        }
    }
}

extension CutSweep {
    /// The report of a sweep.
    public struct Report: Sendable, CustomStringConvertible {
        /// How many requests the scene has without cuts.
        public fileprivate(set) var requests = 0
        /// How many times the scene has run.
        public private(set) var runs = 0
        /// Whether all cuts were tried.
        public fileprivate(set) var isComplete = false
        /// The cuts that broke a promise, with that promise.
        public private(set) var failures: [(cuts: [SimulatedCut], violation: String)] = []

        fileprivate mutating func tell(
            _ cuts: [SimulatedCut],
            _ tell: ([SimulatedCut]) throws -> Outcome
        ) rethrows -> Outcome {
            runs += 1
            let outcome = try tell(cuts)
            if let violation = outcome.violation { failures.append((cuts, violation)) }
            return outcome
        }

        /// The report in words, with the first failures.
        public var description: String {
            let first = failures.prefix(5).map { failure in
                failure.cuts.map(\.description).joined(separator: ", ") + ": " + failure.violation
            }
            let summary = "\(requests) requests, \(runs) runs, \(failures.count) failures"
            return ([isComplete ? summary : summary + ", not all cuts"] + first).joined(separator: "\n")
        }
    }
}
