import TestSupport

extension FakeCommand {
    /// Commands about the connection of the client.
    static var connections: [FakeCommand] {
        [
            FakeCommand("hello", -1, [.whileLoading, .whileBusy, .notInScripts]) { call in try hello(call) },
            FakeCommand("echo", 2, .whileLoading) { call in .bulk(call.words[1]) },
            FakeCommand("client", -2, [.whileLoading, .notInScripts]) { call in try client(call) },
        ]
    }

    private static func hello(_ call: FakeCall) throws -> FakeReply {
        guard ["2", "3"].contains(call.option(1)) else { throw FakeRefusal("NOPROTO unsupported protocol version") }
        call.connection.version = Int(try call.integer(1))
        if call.option(2) == "setname" { call.connection.name = call.option(3) }
        return call.instance.introduction(of: call.connection)
    }

    private static func client(_ call: FakeCall) throws -> FakeReply {
        switch call.option(1) {
        case "id": return .integer(Int64(call.connection.number))
        case "tracking" where call.option(2) == "on" && call.option(3) == "optin" && call.words.count == 4:
            call.connection.isTracking = true
            return .ok
        case "caching" where call.option(2) == "yes" && call.connection.isTracking:
            call.connection.isCaching = true
            return .ok
        case "info":
            return .text("id=\(call.connection.number) addr=\(call.connection.address) name=\(call.connection.name)\n")
        case "kill": return try kill(call)
        default:
            throw FakeRefusal("ERR unknown subcommand '\(call.words[1].wordText)'. Try CLIENT HELP.")
        }
    }

    private static func kill(_ call: FakeCall) throws -> FakeReply {
        guard call.words.count >= 4, call.words.count.isMultiple(of: 2) else { throw FakeRefusal.syntax }
        var victims = call.instance.connections.values.filter { $0 !== call.connection }
        for index in stride(from: 2, to: call.words.count, by: 2) {
            switch call.option(index) {
            case "id":
                let number = Int(try call.integer(index + 1))
                victims.removeAll { $0.number != number }
            case "addr":
                let address = call.words[index + 1].wordText
                victims.removeAll { $0.address != address }
            default: throw FakeRefusal.syntax
            }
        }
        for victim in victims { _ = call.instance.kill(victim.number) }
        return .integer(Int64(victims.count))
    }
}
