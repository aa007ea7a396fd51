import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// `dlock serve`, to which the test speaks the protocol itself.
struct ServeProcess: Sendable {
    struct Event: Decodable, Sendable {
        var event: String
        var id: Int?
        var tokens: [String]?
        var resources: [String]?
        var deadline: Double?
        var error: String?
        var reason: String?
        var message: String?
        var urlProblem: String?
    }

    /// A script whose shell is the owner, and lives until it is killed. The input stays open then.
    static let belowShell = #"exec 3<&0; "$DLOCK" serve <&3 3<&- & wait; exec sleep 900"#

    /// The shell that runs the script.
    let process: PeerProcess
    private let lastID = Shared(0)

    init(_ url: String, script: String = #"exec "$DLOCK" serve"#, environment: [String: String] = [:]) throws {
        let variables = ["DLOCK_STORE=\(url)", "DLOCK=\(CommandLineTool.path)"] + environment.map { "\($0)=\($1)" }
        process = try PeerProcess(["env"] + variables + ["sh", "-c", script])
    }

    /// The clock of the requests, in seconds.
    static var now: Double { Double(PeerProcess.now) / 1e9 }

    // MARK: Requests

    /// The id that the next request gets.
    var nextID: Int { lastID.withLock { $0 } + 1 }

    /// Sends `acquire`, by default with a long lease, and returns its id.
    @discardableResult
    func request(_ names: [String], _ options: [String: any Sendable] = [:]) throws -> Int {
        let id = lastID.withLock { last in
            last += 1
            return last
        }
        let usual: [String: any Sendable] = [
            "op": "acquire", "id": id, "names": names, "clock": Self.now, "ttl_seconds": longLease / .seconds(1),
        ]
        let line = try JSONSerialization.data(withJSONObject: usual.merging(options) { $1 })
        process.send(String(decoding: line, as: UTF8.self))
        return id
    }

    /// Sends `acquire`, waits for `held`, and returns the id.
    @discardableResult
    func hold(_ names: [String], _ options: [String: any Sendable] = [:]) async throws -> Int {
        let id = try request(names, options)
        try await event("held", of: id)
        return id
    }

    /// Sends `release`, and returns the `ended`.
    func end(_ id: Int) async throws -> Event {
        process.send(#"{"op":"release","id":\#(id)}"#)
        return try await event("ended", of: id)
    }

    /// Ends requests, and expects no error.
    func release(_ ids: Int..., sourceLocation: SourceLocation = #_sourceLocation) async throws {
        for id in ids {
            let ended = try await end(id)
            #expect(ended.error == nil, "\(ended)", sourceLocation: sourceLocation)
        }
    }

    /// Closes the input, and expects the exit code 0.
    func close() async throws {
        process.closeInput()
        try await process.finished()
    }

    // MARK: Events

    /// The events so far of a request, or those without an id.
    func events(of id: Int?) throws -> [Event] {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        return try process.lines.map { try decoder.decode(Event.self, from: Data($0.utf8)) }.filter { $0.id == id }
    }

    /// Waits for the first event of a request, whichever that is.
    func answer(to id: Int) async throws -> Event {
        try await first(of: id) { _ in true }
    }

    /// Waits for an event. Fails at once if the request ends without it.
    @discardableResult
    func event(_ name: String, of id: Int?) async throws -> Event {
        let found = try await first(of: id) { [name, "ended"].contains($0.event) }
        try #require(found.event == name, "\(found)")
        return found
    }

    private func first(of id: Int?, where matches: (Event) -> Bool) async throws -> Event {
        var found: Event?
        try await waitUntil("an event", details: { "after \(process.output.suffix(2_000)) \(process.errors)" }) {
            found = try events(of: id).first(where: matches)
            return found != nil
        }
        return try #require(found)
    }
}
