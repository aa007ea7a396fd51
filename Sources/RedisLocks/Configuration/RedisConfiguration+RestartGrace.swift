import DistributedLocks
import NetworkSupport

extension RedisConfiguration {
    private static let restartGraces = Duration.milliseconds(100) ... .seconds(86_400)

    static let restartGraceOption = {
        let option = StoreOption(
            name: "restart-grace",
            takes: "a duration from \(restartGraces.lowerBound.unitText) to \(restartGraces.upperBound.unitText)",
            example: "30s",
            usual: nil,
            meaning: "for how long a server that may have lost locks grants none; also the longest lease"
        )
        return URLOption<RedisConfiguration>(option) { (value, configuration) throws(LockError) in
            guard let grace = Duration(written: value) else { throw option.invalidValue }
            configuration.restartGrace = grace
        } check: { (configuration) throws(LockError) in
            guard let grace = configuration.restartGrace else { return }
            guard restartGraces.contains(grace) else { throw option.invalidValue }
        } written: {
            $0.restartGrace?.writtenText
        }
    }()

    /// No lease may outlast the restart grace.
    var capabilities: StoreCapabilities {
        var capabilities = StoreCapabilities.leasedQueue
        guard let restartGrace, case .expiring(let leases) = capabilities.lifetime else { return capabilities }
        capabilities.lifetime = .expiring(leases.lowerBound...restartGrace)
        capabilities.leaseLimit = LeaseLimit(restartGrace, setting: "restart-grace")
        return capabilities
    }
}
