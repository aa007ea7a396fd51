extension FakeCommand {
    /// Commands about the server.
    static var servers: [FakeCommand] {
        [
            FakeCommand("time", 1, .whileLoading) { call in
                let time = call.instance.wallMicroseconds
                return .array([.text("\(time / 1_000_000)"), .text("\(time % 1_000_000)")])
            },
            FakeCommand("info", -1, .whileLoading) { call in
                switch call.option(1) {
                case "server": .text(call.instance.serverInformation)
                case "commandstats": .text(call.instance.commandStatistics)
                case "crdt": .text("")
                default: .text(call.instance.information)
                }
            },
            FakeCommand("wait", 3, [.whileBusy, .notInScripts]) { call in
                guard call.instance.primary == nil else {
                    throw FakeRefusal("ERR WAIT cannot be used with replica instances.")
                }
                let (count, timeout) = (try call.integer(1), try call.integer(2))
                guard timeout >= 0 else { throw FakeRefusal("ERR timeout is negative") }
                return call.instance.wait(for: count, timeout: timeout, call.connection)
            },
            FakeCommand("flushall", -1, .writes) { call in
                call.instance.flushAll()
                return .ok
            },
        ]
    }
}
