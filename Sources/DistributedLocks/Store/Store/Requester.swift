/// The ``Holder`` of one request. All but the time is the same from one lock to the next, and is shared.
package struct Requester: Sendable {
    /// The shared part.
    package final class Identity: Sendable {
        package let holder: Holder

        init(_ holder: Holder) {
            self.holder = holder
        }
    }

    package let identity: Identity
    package let waitingSince: UnixTime?

    /// See ``LockOptions/goesNext``.
    package var goesNext: Bool { identity.holder.goesNext }

    package var holder: Holder {
        var holder = identity.holder
        holder.waitingSince = waitingSince
        return holder
    }
}

extension Requester {
    /// A requester that shares nothing.
    package init(_ holder: Holder) {
        self.init(identity: Identity(holder), waitingSince: holder.waitingSince)
    }
}
