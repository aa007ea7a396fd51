/// Something that goes wrong with servers, networks or processes, and ends again.
package struct ChaosFault: Sendable {
    /// What holders lose by a fault.
    package enum Loss: Sendable {
        /// Nothing: the promises hold throughout.
        case nothing
        /// The servers forget their data, but a restart grace protects the holders. Only jobs can run again.
        case notes
        /// The servers lose only what need not be durable. That also undoes forced releases.
        case recentChanges
        /// The servers forget locks, or give them away: what was granted before the fault ended promises nothing.
        case everything
    }

    /// What the report calls it.
    package let name: String
    package let loss: Loss
    /// Lets it happen, waits for so long, and ends it.
    package let happen: @Sendable (_ duration: Duration) async throws -> Void

    package init(
        _ name: String,
        loss: Loss = .nothing,
        _ happen: @escaping @Sendable (_ duration: Duration) async throws -> Void
    ) {
        (self.name, self.loss, self.happen) = (name, loss, happen)
    }

    /// A fault that has a beginning and an end.
    package init(
        _ name: String,
        loss: Loss = .nothing,
        begin: @escaping @Sendable () async throws -> Void,
        end: @escaping @Sendable () async throws -> Void
    ) {
        self.init(name, loss: loss) { duration in
            try await begin()
            try await Task.sleep(for: duration)
            try await end()
        }
    }
}

extension FaultProxy {
    /// What happens to the connections that pass the proxy.
    package func faults(_ place: String) -> [ChaosFault] {
        [
            ChaosFault("connections cut, \(place)") { [self] _ in cut() },
            ChaosFault("connections cut and refused, \(place)") { [self] duration in
                refuse()
                cut()
                try await Task.sleep(for: duration)
                try accept()
            },
            ChaosFault("silence, \(place)", begin: { [self] in stall() }, end: { [self] in flow() }),
            ChaosFault("requests lost, \(place)") { [self] duration in
                stall(.requests)
                try await Task.sleep(for: duration)
                cut()
                flow()
            },
            ChaosFault("replies lost, \(place)") { [self] duration in
                stall(.replies)
                try await Task.sleep(for: duration)
                cut()
                flow()
            },
            ChaosFault("a slow network, \(place)") { [self] duration in
                for direction in Direction.allCases { delay(direction, by: .milliseconds(30)) }
                try await Task.sleep(for: duration)
                for direction in Direction.allCases { delay(direction, by: .zero) }
            },
        ]
    }
}
