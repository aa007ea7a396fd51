package import DistributedLocks

/// A name as `dlock list --json` shows it, without its times.
package struct ListedStatus: Decodable, Equatable {
    package struct Participant: Decodable, Equatable {
        var pid: Int32?
        var label: String?
        var mode: String
        var permits: Int?
        var resource: String?
        var owner: String
        package var token: UInt64?

        init(_ participant: LockStatus.Participant) {
            pid = participant.holder.processID
            label = participant.holder.label
            mode = participant.mode.kind.rawValue
            if case .permit(let limit) = participant.mode { permits = limit }
            resource = participant.resource
            owner = participant.owner?.description ?? ""
            token = participant.token?.rawValue
        }
    }

    package let name: String
    package let holders: [Participant]
    package let waiters: [Participant]

    package init(_ status: LockStatus) {
        name = status.name.text
        (holders, waiters) = (status.holders.map(Participant.init), status.waiters.map(Participant.init))
    }
}
