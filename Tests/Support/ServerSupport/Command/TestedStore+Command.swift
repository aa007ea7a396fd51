import TestSupport

extension TestedStore {
    /// Gives the body a command with an empty store of this kind.
    func with(_ client: ClientOptions = ClientOptions(), _ body: (CommandLineTool) async throws -> Void) async throws {
        guard self != .folder else { return try await body(CommandLineTool()) }
        try await withServer(.direct) { try await body($0.tool(client)) }
    }
}

extension ServerUnderTest {
    /// A command with its locks on this server.
    func tool(_ client: ClientOptions = ClientOptions()) throws -> CommandLineTool {
        var client = client
        client.avoidsPasswordInURL = true
        return CommandLineTool(store: try url(for: client))
    }
}

extension TestRedisServer {
    /// A command with its locks on this server.
    var tool: CommandLineTool { CommandLineTool(store: url) }
}
