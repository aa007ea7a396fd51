import DistributedLocks

@testable import KubernetesLocks

/// The Leases of one namespace, with the rules of the API server. `ClusterTests` compares them with a real one.
struct FakeLeases {
    /// One stored write. A missing Lease is null.
    struct Change {
        let name: String
        let before: JSON
        let after: JSON
        let version: UInt64

        /// The event for a watch. A Lease that no longer matches is deleted, with its former content.
        func event(for watch: FakeRequest) -> JSON? {
            let wasSelected = watch.selects(before)
            if watch.selects(after) { return ["type": wasSelected ? "MODIFIED" : "ADDED", "object": after] }
            guard wasSelected else { return nil }
            var former = before
            former["metadata"]["resourceVersion"] = "\(version)"
            return ["type": "DELETED", "object": former]
        }
    }

    private(set) var objects: [String: JSON] = [:]
    private(set) var history: [Change] = []
    private var version: UInt64 = 1_000
    /// How many Leases a ResourceQuota allows.
    var quota = Int.max

    /// Other objects take the versions in between.
    private static let versionStep: UInt64 = 100

    /// The Leases before the last `count` changes.
    func objects(before count: Int) -> [String: JSON] {
        history.suffix(count).reversed().reduce(into: objects) { objects, change in
            objects[change.name] = change.before == .null ? nil : change.before
        }
    }

    /// Undoes the last changes, as a restore of etcd does. Versions go back, but no Lease gets the same one twice:
    /// docs/stores/kubernetes.md states that limit.
    mutating func restore(before count: Int) {
        objects = objects(before: count)
        version = version - UInt64(min(count, history.count)) * Self.versionStep + 1
        history = []
    }

    mutating func serve(_ request: FakeRequest, at time: UnixTime) -> FakeResponse {
        if let refusal = refusal(of: request) { return refusal }
        switch (request.method, request.name) {
        case ("GET", let name?): return objects[name].map { FakeResponse(body: $0) } ?? .notFound
        case ("GET", nil): return list(request)
        case ("DELETE", let name?):
            store(.null, as: name)
            return FakeResponse(body: ["kind": "Status", "details": ["kind": "leases"]])
        default: return write(request, at: time)
        }
    }

    /// Why the request cannot be carried out at this moment.
    func refusal(of request: FakeRequest) -> FakeResponse? {
        guard request.isAboutLeases else { return .forbidden }
        let given = request.body[request.method == "DELETE" ? "preconditions" : "metadata"]
        let stored = (request.name ?? given["name"].string).flatMap { objects[$0] }?["metadata"]
        switch (request.method, stored) {
        case ("POST", _?): return .failure(409, "AlreadyExists")
        case ("POST", nil) where objects.count >= quota:
            return .failure(403, "Forbidden", "leases is forbidden: exceeded quota: objects")
        case ("DELETE", nil): return .notFound
        // Without a uid the update creates the Lease.
        case ("PUT", nil): return given["uid"] == .null ? nil : .conflict
        case ("PUT", let stored?), ("DELETE", let stored?):
            let matches = ["uid", "resourceVersion"].allSatisfy { given[$0] == .null || given[$0] == stored[$0] }
            return matches ? nil : .conflict
        default: return nil
        }
    }

    private func list(_ request: FakeRequest) -> FakeResponse {
        let start = request.query["continue"] ?? ""
        let all = objects.filter { $0.key > start && request.selects($0.value) }.sorted { $0.key < $1.key }
        let page = all.prefix(request.query["limit"].flatMap { Int($0) } ?? .max)
        var body: JSON = ["items": .array(page.map(\.value))]
        if page.count < all.count, let last = page.last { body["metadata"]["continue"] = .string(last.key) }
        return FakeResponse(body: body)
    }

    private mutating func write(_ request: FakeRequest, at time: UnixTime) -> FakeResponse {
        var metadata = request.body["metadata"]
        let name = metadata["name"].string ?? ""
        let former = objects[name]
        let spec = JSON.object(request.body["spec"].members)
        if metadata["labels"].members.isEmpty { metadata["labels"] = .null }
        metadata["uid"] = former?["metadata"]["uid"] ?? "uid-\(version)"
        metadata["creationTimestamp"] = former?["metadata"]["creationTimestamp"] ?? .string(time.description)
        metadata["managedFields"] = former?["metadata"]["managedFields"] ?? .null
        // Only the times of other programs are read.
        if request.userAgent != LeaseObject.userAgent, spec != former?["spec"] ?? [:] {
            let fields: JSON = [
                "manager": .string(request.userAgent), "time": .string(time.description), "fieldsV1": ["f:spec": [:]],
            ]
            metadata["managedFields"] = .array([fields])
        }
        let lease: JSON = ["metadata": metadata, "spec": spec]
        // An update that changes nothing keeps the version.
        if lease != former { store(lease, as: name) }
        return FakeResponse(status: former == nil ? 201 : 200, body: objects[name] ?? .null)
    }

    private mutating func store(_ lease: JSON, as name: String) {
        version += Self.versionStep
        var lease = lease
        if lease != .null { lease["metadata"]["resourceVersion"] = "\(version)" }
        history.append(Change(name: name, before: objects[name] ?? .null, after: lease, version: version))
        objects[name] = lease == .null ? nil : lease
    }
}
