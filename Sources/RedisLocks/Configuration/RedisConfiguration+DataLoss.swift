import NetworkSupport

extension RedisConfiguration: DataLossConfiguration {
    /// Long enough for a holder on the server's own machine to reconnect, and to learn of its loss.
    private static let localRestartGrace = Duration.seconds(3)

    /// The pause of a new server that only its own machine can reach.
    package var shortestPause: Duration {
        guard hasExplicitGrace, let restartGrace else { return Self.localRestartGrace }
        return restartGrace
    }
}
