import TestSupport
import Testing
import Workload

extension ChaosRun {
    /// Runs a chaos test, in which processes contend for locks while random faults hit them and the real servers, and
    /// adds faults of the network. The report lists each broken guarantee, such as two holders of one lock.
    ///
    /// The processes reach the servers through one of two proxies, or directly, or from another machine where that can
    /// be had. Processes of `dlock` contend for `z`.
    ///
    /// - Parameters:
    ///   - wire: The protocol of the servers.
    ///   - ports: The ports of the servers.
    ///   - options: The duration, the seed and the number of processes.
    ///   - url: The URL of the store for the addresses of the servers, with commas between them.
    ///   - faults: What happens to the servers.
    ///   - peers: Processes of other libraries.
    ///   - remains: Lists what the locks have left in the servers.
    /// - Returns: What was found.
    /// - Throws: If a fault cannot be injected, or a process cannot be started.
    package static func run<Wire: ProxiedProtocol>(
        _ wire: Wire.Type,
        ports: [Int],
        _ options: ChaosOptions,
        url: (String) -> String,
        faults: [ChaosFault],
        peers: [ChaosPeers],
        remains: () async throws -> [String]
    ) async throws -> ChaosReport {
        func address(_ ports: [Int], at host: String = "127.0.0.1") -> String {
            url(ports.map { "\(host):\($0)" }.joined(separator: ","))
        }
        let proxies = [try FaultProxy<Wire>(ports), try FaultProxy<Wire>(ports.reversed())]
        defer { for proxy in proxies { proxy.end() } }
        // A place is a route to the servers, which some of the processes use.
        var places = (proxies.map { [$0.port] } + [ports, ports]).map { ChaosPlace(address($0)) }
        // The other machine is a network namespace, which needs root. The servers listen on loopback, so a proxy for
        // each (a road) makes them reachable from there.
        let machine = try await blocking { NetworkNamespace() }
        let roads = try machine.map { machine in try ports.map { try StreamProxy(to: $0, at: machine.address) } } ?? []
        defer { for road in roads { road.end() } }
        if let machine { places.append(ChaosPlace(address(roads.map(\.port), at: machine.address), on: machine)) }
        let network = proxies.flatMap { $0.faults("some processes") } + (machine?.faults ?? [])
        let commands = try ChaosPeers(commandsAt: places[0].url, "z", for: options.duration)
        return try await run(at: places, options, faults: faults + network, peers: peers + [commands], remains: remains)
    }
}

extension ChaosReport {
    /// Prints the report, and expects no broken promise and enough grants for the run to be meaningful.
    package func check() {
        print("\n\(self)\n")
        #expect(violations.isEmpty, "\(violations.prefix(20).joined(separator: "\n"))")
        #expect(grants >= Self.fewestGrants && bodies.holdCount > 0, "nothing happened that is worth to be checked")
    }
}
