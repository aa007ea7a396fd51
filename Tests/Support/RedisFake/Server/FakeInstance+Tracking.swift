import TestSupport

extension FakeInstance {
    /// A client has read keys, and may want to hear of their next change.
    func remember(_ keys: [[UInt8]], _ connection: FakeConnection) {
        guard connection.isCaching else { return }
        for key in keys { tracking.note(key, readBy: connection.number) }
    }

    /// A key has changed.
    func changed(_ change: FakeKeyspace.Change) {
        changes += 1
        running.changes.append(change)
        for number in tracking.take(change.key) {
            if let reader = connections[number] { invalidate(.words([change.key]), reader) }
        }
    }

    /// All keys are gone: reports that to all connections with tracking.
    func invalidateAll() {
        tracking.clear()
        for (_, connection) in connections.sorted(by: { $0.key < $1.key }) where connection.isTracking {
            invalidate(.null, connection)
        }
    }

    private func invalidate(_ keys: FakeReply, _ connection: FakeConnection) {
        // Without version 3 of the protocol there is no message for it.
        guard connection.version == 3 else { return }
        let message = FakeReply.push([.text("invalidate"), keys])
        if connection === running.connection {
            running.laterPushes.append(message)
        } else {
            send(message, to: connection)
        }
    }
}
