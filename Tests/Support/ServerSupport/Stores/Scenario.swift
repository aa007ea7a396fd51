/// The faults that every store has to survive; `AllStoresTests/Faults` has their tests, and
/// docs/internals/architecture.md the table. This file is the one place that exempts a store from a scenario.
enum Scenario: String, CaseIterable, Sendable {
    case lostReplies = "lost and late requests and replies"
    case cancellation = "cancellation at each request"
    case closing = "closing with holders and waiters"
    case brokenNetwork = "the random workload on a broken network"
    case pausedServer = "a paused server"
    case restartedServer = "a restart, with and without data"
    case allKinds = "outages and slow replies with every kind of lock"
    case returningWaiter = "an expired waiter of every kind returns"
    case distantServer = "a distant server"
    case pausedClient = "a paused or killed client"
    case starvedClient = "a starved client"
    case missingServer = "no server, or another kind"
    case severalAddresses = "a name with a bad or silent address"
    case severalHosts = "a URL with a bad or silent host"
    case silentNameServer = "a silent name server"
    case rotatedPassword = "a rotated password or token"
    case refusedPassword = "a refused password or token"
    case certificates = "bad certificates"
    case rotatedCertificates = "rotated certificates"

    /// The stores that run it.
    var stores: [TestedStore] { TestedStore.allCases.filter { obstacle(on: $0) == nil } }

    /// Why a store cannot run it.
    func obstacle(on store: TestedStore) -> String? {
        switch (store, self) {
        case (.folder, _): "it has no server and no leases"
        case (.zookeeper, .refusedPassword): "the server accepts any password"
        case (.zookeeper, .returningWaiter): "a place ends with its session"
        case (.kubernetes, .severalHosts): "a kubeconfig names one server"
        default: nil
        }
    }
}
