import DistributedLocks
import NetworkSupport

extension ScriptCalls {
    /// Publishes the messages that a script could not, and continues a hand-over that had more to do than one call may.
    /// After a failure the heartbeats of the waiters do the rest.
    func finishHandOver(of keys: LockKeys, after reply: HandOverReply) async {
        var next: HandOverReply? = reply
        while let reply = next.take() {
            await publish(reply.unsent, beside: keys.slot)
            guard reply.isUnfinished else { return }
            next = try? await run(HandOverRequest(keys: keys)).value
        }
    }

    private func publish(_ messages: [(channel: KeyBytes, text: KeyBytes)], beside slot: Int) async {
        guard !messages.isEmpty else { return }
        restrictions.noteRefusedMessage()
        let commands = messages.map { channel, text in
            var command = RedisCommand("PUBLISH")
            command.append(channel)
            command.append(text)
            return command
        }
        _ = try? await replies(to: commands, beside: slot)
    }
}

/// Continues a hand-over: the release of an owner without a claim.
private struct HandOverRequest: RoutedRequest {
    let keys: LockKeys
    var script: Script { .release }
    var options: RequestOptions { [] }

    func write(to call: inout ScriptCall) {
        call.keys.append(forHandOver: keys)
        call.arguments.append(OwnerID(high: 0, low: 0))
    }

    func read(_ reply: RESPValue) -> HandOverReply? { HandOverReply(reply) }
}
