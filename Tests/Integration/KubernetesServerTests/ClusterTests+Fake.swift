import DistributedLocks
import DistributedLocksTesting
import NIOCore
import NIOHTTP1
import NetworkSupport
import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake
@testable import KubernetesLocks
@testable import ServerSupport

extension ClusterTests {
    @Test func `The fake API server gives the same replies and events as the real one`() async throws {
        let namespace = try await TestNamespace()
        let real = try await RequestScript.run(at: namespace.url())
        let fake = try await LoopbackServers.with(count: 1, { FakeCluster() }) { servers in
            try await RequestScript.run(at: namespace.url(at: "http://\(servers.addresses)"))
        }
        let difference = zip(real, fake).first { $0 != $1 }
        #expect(difference == nil)
        #expect(real.count == fake.count)
        let cases = [
            "create 201", "create 409", "update 200", "update 201", "update 409", "get 200", "get 404", "delete 200",
            "delete 404", "delete 409", "list 200", "ADDED", "MODIFIED", "DELETED",
        ]
        #expect(cases.filter { start in !real.contains { $0.hasPrefix(start) } } == [])
    }
}

/// Sends the same random requests to any server, and describes what comes back.
private struct RequestScript {
    private let api: APIClient
    private let pool: ConnectionPool
    private var random = SeededGenerator(seed: 1)
    /// The versions of each Lease that replies have shown.
    private var seen: [String: [JSON]] = [:]
    /// Versions and uids differ between servers, so they are numbered as they appear.
    private var numbers: [JSON: Int] = [:]
    private var lines: [String] = []

    private init(_ api: APIClient) {
        self.api = api
        pool = ConnectionPool(api.cluster, on: api.platform, timers: api.timers)
    }

    static func run(at url: String) async throws -> [String] {
        let store = try KubernetesStore(.isolated(url))
        var script = RequestScript(store.api)
        return try await withCleanup(store.close) { try await script.run() }
    }

    private mutating func run() async throws -> [String] {
        defer { pool.close() }
        let events = Shared<[JSON]>([])
        let query = ["watch": "1", "resourceVersion": "0", "labelSelector": "awake"]
        let request = APIRequest(verb: .watch, path: api.cluster.leases, query: query, priority: .watch)
        let watch = Task { [api] in
            try await api.send(request, until: api.clock.now.advanced(by: .seconds(400))) { line in
                if let event = JSON(parsing: line.readableBytesView) { events.withLock { $0.append(event) } }
            }
        }
        defer { watch.cancel() }
        try await mark("first", in: events)
        for _ in 0..<sized(200, soak: 3_000) { try await send(nextRequest()) }
        try await mark("last", in: events)
        for event in events.withLock({ $0 }) {
            let object = describe(event["object"])
            lines.append("\(event["type"].string ?? "") \(object)")
        }
        return lines
    }

    /// Waits until the watch has caught up.
    private mutating func mark(_ name: JSON, in events: Shared<[JSON]>) async throws {
        let lease: JSON = ["metadata": ["name": name, "labels": ["awake": ""]]]
        try await send(APIRequest(verb: .create, path: api.cluster.leases, body: lease))
        try await waitUntil("an event") { events.withLock { $0.last?["object"]["metadata"]["name"] == name } }
    }

    private mutating func number(below limit: Int) -> Int { Int.random(in: 0..<limit, using: &random) }

    private mutating func nextRequest() throws -> APIRequest {
        let name = ["a", "b", "c"][number(below: 3)]
        let path = "\(api.cluster.leases)/\(name)"
        let age = number(below: 4) == 0 ? 2 : 0
        switch (number(below: 12), seen[name]?.dropLast(age).last) {
        case (0, _): return APIRequest(verb: .get, path: path)
        case (1, _):
            return APIRequest(verb: .list, path: api.cluster.leases, query: ["limit": "3"])
        case (2, _), (_, nil):
            return APIRequest(verb: .create, path: api.cluster.leases, body: LeaseObject.empty(try LockName(name)))
        case (3...4, let lease?):
            let metadata = lease["metadata"]
            let conditions: JSON = ["uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"]]
            return APIRequest(verb: .delete, path: path, body: ["preconditions": conditions])
        case (_, var lease?):
            lease["metadata"]["managedFields"] = .null
            lease["metadata"]["labels"]["awake"] = number(below: 3) == 0 ? .null : ""
            lease["spec"]["holderIdentity"] = "\(number(below: 2))"
            if number(below: 4) == 0 { lease["metadata"]["uid"] = .null }
            return APIRequest(verb: .update, path: path, body: lease)
        }
    }

    /// Below `APIClient`, which does not tell 404 from 409.
    private mutating func send(_ request: APIRequest) async throws {
        let credentials = try await api.credentials.credentials()
        let text = try request.body?.text
        let head = request.head(for: api.cluster, token: credentials.token, length: text?.utf8.count)
        let deadline = api.deadline
        let response = try await pool.withConnection(tls: credentials.tls, .normal, until: deadline) {
            try await $0.send(head, body: text, until: deadline, onLine: nil)
        }
        let body = try #require(JSON(parsing: response.body.readableBytesView))
        var words = ["\(request.verb) \(response.head.status.code)", "\(body["reason"])"]
        // Only there does the client read it.
        if response.head.status == .notFound { words.append("\(body["details"]["kind"])") }
        if let name = body["metadata"]["name"].string {
            seen[name, default: []].append(body)
            words.append(describe(body))
        }
        words += body["items"].elements.map { describe($0) }
        if body["metadata"]["continue"].string != nil { words.append("and more") }
        lines.append(words.joined(separator: " "))
    }

    private mutating func describe(_ lease: JSON) -> String {
        let metadata = lease["metadata"]
        var words = ["\(metadata["name"])"]
        for key in ["uid", "resourceVersion"] {
            let number = numbers[metadata[key]] ?? numbers.count
            numbers[metadata[key]] = number
            words.append("\(key)=\(number)")
        }
        for part in [metadata["labels"], metadata["annotations"], lease["spec"]] {
            words += part.members.map { "\($0)=\($1)" }.sorted()
        }
        return words.joined(separator: " ")
    }
}
