import Testing

@testable import ServerSupport

/// See `scripts/versions`.
@Suite(.serialized, .enabled(if: EarlierVersion.clients != nil, "scripts/versions names a version with clients"))
struct ClientVersionTests {
    @Test(arguments: TestedStore.allCases)
    func `The earlier clients work on today's dlock`(_ store: TestedStore) async throws {
        var promises = ClientPromises()
        promises.clients = try #require(EarlierVersion.clients)
        try await run(promises, on: store)
        print("\nclients: the earlier ones work on the present dlock, on \(store)")
    }

    @Test(arguments: TestedStore.allCases)
    func `Today's clients work on the earlier dlock`(_ store: TestedStore) async throws {
        var promises = ClientPromises()
        promises.dlock = try #require(EarlierVersion.program)
        try await run(promises, on: store)
        print("\nclients: the present ones work on the earlier dlock, on \(store)")
    }

    private func run(_ promises: ClientPromises, on store: TestedStore) async throws {
        var promises = promises
        // Renewals look the same to a client on all servers, so one of them is enough.
        if store == .redis { promises.leaseToOutlast = ClientScene.shortLease }
        try #require(!EarlierVersion.clientPromises.isEmpty)
        for commit in EarlierVersion.clientPromises {
            try await store.withURL(.patient) { try await promises.run(of: commit, at: $0) }
        }
    }
}
