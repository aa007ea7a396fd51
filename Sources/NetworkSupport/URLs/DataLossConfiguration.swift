package import DistributedLocks

/// The configuration of a server that can return from a crash, a failover or a restore with older data; see
/// `StoreFacets.canLoseData`. Redis and PostgreSQL have the same two options for that.
package protocol DataLossConfiguration: ServerConfiguration {
    /// The pause after the server may have lost locks; `nil` for none.
    var restartGrace: Duration? { get set }
    /// Whether what must be remembered has to be on the replicas and on disk before it counts.
    var isDurable: Bool { get set }
    /// Whether the grace belongs into the URL for another process.
    var hasExplicitGrace: Bool { get }
    /// No pause of the server is shorter.
    var shortestPause: Duration { get }
}

extension DataLossConfiguration {
    package static var defaultRestartGrace: Duration { .seconds(30) }

    package static var restartGraceOption: URLOption<Self> {
        let range = Duration.milliseconds(100) ... .seconds(86_400)
        let option = StoreOption(
            name: "restart-grace",
            takes: "a duration from \(range.lowerBound.unitText) to \(range.upperBound.unitText), or off",
            example: "45s",
            usual: defaultRestartGrace.writtenText,
            meaning: "the pause after a server may have lost locks, and the longest outage that a holder outlasts"
        )
        return URLOption(option) { (value, configuration) throws(LockError) in
            let grace = Duration(written: value)
            guard grace != nil || value == "off" else { throw option.invalidValue }
            configuration.restartGrace = grace
        } check: { (configuration) throws(LockError) in
            guard let grace = configuration.restartGrace else { return }
            guard range.contains(grace) else { throw option.invalidValue }
        } written: {
            $0.hasExplicitGrace ? $0.restartGrace?.writtenText ?? "off" : nil
        }
    }

    package static var durabilityOption: URLOption<Self> {
        let option = StoreOption(
            name: "durability",
            takes: "on or off",
            example: "on",
            usual: "on",
            meaning: "whether job marks, sequences and detached leases must be on the replicas and on disk first"
        )
        return URLOption(option) { (value, configuration) throws(LockError) in
            guard value == "on" || value == "off" else { throw option.invalidValue }
            configuration.isDurable = value == "on"
        } written: {
            $0.isDurable ? nil : "off"
        }
    }

    package var capabilities: StoreCapabilities {
        var capabilities = StoreCapabilities.leasedQueue
        capabilities.restartGrace = restartGrace
        return capabilities
    }

    /// Whether a write has to reach the replicas and the disk. A lock needs neither if a pause would outlast it.
    package func mustKeep(_ write: DurableWrite) -> Bool {
        guard isDurable else { return false }
        return switch write {
        case .note: true
        case .detachedLease(let ttl): ttl > shortestPause
        case .deferredRelease(let delay): outlastsPause(delay)
        }
    }

    package func outlastsPause(_ time: Duration) -> Bool { time > restartGrace ?? Self.defaultRestartGrace }
}
