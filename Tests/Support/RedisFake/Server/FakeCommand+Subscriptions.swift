extension FakeCommand {
    /// Publish and subscribe.
    static var subscriptions: [FakeCommand] {
        [
            FakeCommand("publish", 3, .whileLoading) { call in
                call.instance.redis.onPublish?(call.words[2], call.words[1], call.instance)
                return .integer(call.instance.publish(call.words[2], on: call.words[1]))
            },
            FakeCommand("pubsub", -2, .whileLoading) { call in
                guard call.option(1) == "numsub" else {
                    throw FakeRefusal("ERR unknown subcommand '\(call.words[1].wordText)'. Try PUBSUB HELP.")
                }
                return .array(
                    call.words.dropFirst(2).flatMap { channel -> [FakeReply] in
                        let count = call.instance.connections.values.count { $0.channels.contains(channel) }
                        return [.bulk(channel), .integer(Int64(count))]
                    }
                )
            },
            FakeCommand("subscribe", -2, [.whileLoading, .notInScripts]) { call in
                for channel in call.words.dropFirst() {
                    call.connection.channels.insert(channel)
                    confirm("subscribe", .bulk(channel), call)
                }
                return .nothing
            },
            FakeCommand("psubscribe", -2, [.whileLoading, .notInScripts]) { call in
                for pattern in call.words.dropFirst() {
                    call.connection.patterns.insert(pattern)
                    confirm("psubscribe", .bulk(pattern), call)
                }
                return .nothing
            },
        ]
    }

    private static func confirm(_ word: String, _ name: FakeReply, _ call: FakeCall) {
        let count = FakeReply.integer(Int64(call.connection.subscriptionCount))
        call.instance.send(.push([.text(word), name, count]), to: call.connection)
    }
}
