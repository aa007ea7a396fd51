/// The leases of a service. They are keyed by identity: several bodies can borrow the claim of one owner.
struct LeaseTable {
    private typealias Entry = (record: LeaseRecord, number: Int)

    private var young: [ObjectIdentifier: Entry] = [:]
    private var mature: [ObjectIdentifier: Entry] = [:]
    private var lastNumber = 0

    /// In the order of their grants, so that each run handles them in the same order.
    var all: [LeaseRecord] { Self.inOrder(Array(mature.values) + young.values) }

    mutating func add(_ record: LeaseRecord, isYoung: Bool) {
        lastNumber += 1
        if isYoung {
            young[ObjectIdentifier(record)] = (record, lastNumber)
        } else {
            mature[ObjectIdentifier(record)] = (record, lastNumber)
        }
    }

    mutating func remove(_ record: LeaseRecord) {
        let key = ObjectIdentifier(record)
        if young.isEmpty || young.removeValue(forKey: key) == nil { mature[key] = nil }
    }

    /// Returns the young leases, which are mature from now on.
    mutating func sweep() -> [LeaseRecord] {
        defer { young = [:] }
        mature.merge(young) { $1 }
        return Self.inOrder(Array(young.values))
    }

    private static func inOrder(_ entries: [Entry]) -> [LeaseRecord] {
        entries.sorted { $0.number < $1.number }.map { $0.record }
    }
}
