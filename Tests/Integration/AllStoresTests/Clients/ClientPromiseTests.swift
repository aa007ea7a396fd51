import Testing

@testable import ServerSupport

/// What programs rely on that were written for released clients: see `Tests/ClientPromises`.
@Suite(.timeLimit(.minutes(10))) struct ClientPromiseTests {
    @Test(arguments: ClientPromises.released)
    func `The programs of a release work with today's clients`(_ commit: String) async throws {
        try await TestedStore.folder.withURL { try await ClientPromises().run(of: commit, at: $0) }
    }

    @Test(arguments: ClientPromises.released)
    func `The TypeScript of a release fits today's declarations`(_ commit: String) async throws {
        let file = "\(ClientPromises.folder)/\(commit)/types.ts"
        try await PeerProcess(LanguageClient.deno.runtime + ["check", "--no-config", file]).finished()
    }
}
