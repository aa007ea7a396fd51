import DistributedLocks

/// The capability that a store must claim for a check to apply.
enum Requirement: Hashable, Sendable {
    case mode(LockMode.Kind)
    case fifo
    case expiring
    case lastsWithProcess
    case lastsWithSession
    case listsNames
    case forcesRelease
    case signalsLoss
    case cannotListNames
    case cannotForceRelease
    case releasesLater
    case cannotReleaseLater
    case keepsNotes
    case cannotKeepNotes
    case signalsChanges
    case changesModes
    case cannotChangeModes

    /// The reason why a store with these capabilities is not checked; `nil` if it is.
    func unmetReason(_ capabilities: StoreCapabilities) -> String? {
        switch self {
        case .mode(let kind): capabilities.modes.contains(kind) ? nil : "the store has no \(kind.rawValue) mode"
        case .fifo: capabilities.ordering == .fifo ? nil : "the store promises no order"
        case .expiring: capabilities.expires ? nil : "the store's claims do not expire"
        case .lastsWithProcess: capabilities.lifetime == .process ? nil : "the store's claims end by themselves"
        case .lastsWithSession: capabilities.lastsWithSession ? nil : "the store's claims do not end with a session"
        case .listsNames: capabilities.listsNames ? nil : "the store does not list names"
        case .forcesRelease: capabilities.forcesRelease ? nil : "the store has no forced release"
        case .signalsLoss: capabilities.signalsLoss ? nil : "the store does not signal losses"
        case .cannotListNames: capabilities.listsNames ? "the store lists names" : nil
        case .cannotForceRelease: capabilities.forcesRelease ? "the store has a forced release" : nil
        case .releasesLater: capabilities.releasesLater ? nil : "the store has no deferred release"
        case .cannotReleaseLater: capabilities.releasesLater ? "the store has deferred release" : nil
        case .keepsNotes: capabilities.keepsNotes ? nil : "the store keeps no notes"
        case .cannotKeepNotes: capabilities.keepsNotes ? "the store keeps notes" : nil
        case .signalsChanges: capabilities.signalsChanges ? nil : "the store does not report changes"
        case .changesModes: capabilities.changesModes ? nil : "the store cannot turn a reader into the writer"
        case .cannotChangeModes: capabilities.changesModes ? "the store can turn a reader into the writer" : nil
        }
    }
}

extension StoreCapabilities {
    /// The bounds of leases, for stores whose claims expire.
    var ttlRange: ClosedRange<Duration>? {
        if case .expiring(let range) = lifetime { range } else { nil }
    }

    var expires: Bool { ttlRange != nil }

    var lastsWithSession: Bool {
        if case .session = lifetime { true } else { false }
    }
}
