import DistributedLocks
import NetworkSupport

// The options for a server that may lose data.

extension RedisConfiguration {
    static let defaultRestartGrace = Duration.seconds(30)
    /// Long enough for a holder on the server's own machine to reconnect, and to learn of its loss.
    private static let localRestartGrace = Duration.seconds(3)
    private static let restartGraces = Duration.milliseconds(100) ... .seconds(86_400)

    static let restartGraceOption = {
        let option = StoreOption(
            name: "restart-grace",
            takes:
                "a duration from \(restartGraces.lowerBound.unitText) to \(restartGraces.upperBound.unitText), or off",
            example: "45s",
            usual: defaultRestartGrace.writtenText,
            meaning: "the pause after a server may have lost locks, and the longest outage that a holder outlasts"
        )
        return URLOption<RedisConfiguration>(option) { (value, configuration) throws(LockError) in
            let grace = Duration(written: value)
            guard grace != nil || value == "off" else { throw option.invalidValue }
            configuration.restartGrace = grace
        } check: { (configuration) throws(LockError) in
            guard let grace = configuration.restartGrace else { return }
            guard restartGraces.contains(grace) else { throw option.invalidValue }
        } written: {
            $0.hasExplicitGrace ? $0.restartGrace?.writtenText ?? "off" : nil
        }
    }()

    static let durabilityOption = {
        let option = StoreOption(
            name: "durability",
            takes: "on or off",
            example: "on",
            usual: "on",
            meaning: "whether job marks, sequences and detached leases must be on the replicas and on disk first"
        )
        return URLOption<RedisConfiguration>(option) { (value, configuration) throws(LockError) in
            guard value == "on" || value == "off" else { throw option.invalidValue }
            configuration.isDurable = value == "on"
        } written: {
            $0.isDurable ? nil : "off"
        }
    }()

    /// The pause of a new server that only its own machine can reach. No pause is shorter.
    var shortestPause: Duration {
        guard hasExplicitGrace, let restartGrace else { return Self.localRestartGrace }
        return restartGrace
    }

    var capabilities: StoreCapabilities {
        var capabilities = StoreCapabilities.leasedQueue
        capabilities.restartGrace = restartGrace
        return capabilities
    }

    /// Whether a write has to reach the replicas and the disk. A lock needs neither if a pause would outlast it.
    func mustKeep(_ write: DurableWrite) -> Bool {
        guard isDurable else { return false }
        return switch write {
        case .note: true
        case .detachedLease(let ttl): ttl > shortestPause
        case .deferredRelease(let delay): outlastsPause(delay)
        }
    }

    func outlastsPause(_ time: Duration) -> Bool { time > restartGrace ?? Self.defaultRestartGrace }
}
