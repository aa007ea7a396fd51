import DistributedLocks
import NIOCore
import NetworkSupport

/// Requests that leave together as one call of a script: first the keys of all, then the arguments of all.
///
/// No request is delayed to fill a batch: a batch is made only of those that would have been in one write anyway.
struct ScriptBatch {
    /// Requests with the same key can share a call.
    struct Key: Equatable, Sendable {
        /// A script that serves several requests. It answers with a list of their answers, or with one for all.
        let script: Script
        /// The hash slot of their keys.
        let slot: Int
        /// The lock, if the script serves only one.
        var lock: LockName?
    }

    /// About as many as a server reads at once if they come one by one: its first answer is not later for a batch.
    static let mostRequests = 32

    private(set) var requests: [PendingRequest]

    /// Makes a batch of one request.
    init(_ request: PendingRequest) { requests = [request] }

    /// Makes the batches for requests, in the order of their first requests. A request without a key stands alone, and
    /// no other request overtakes it. Nor do requests for one lock and for several overtake each other.
    static func batches(of requests: ArraySlice<PendingRequest>) -> [ScriptBatch] {
        var batches: [ScriptBatch] = []
        /// The batches behind the last request that stands alone.
        var open: [(key: Key, place: Int)] = []
        for request in requests {
            if let key = request.batch {
                if (open.last?.key.lock == nil) != (key.lock == nil) { open.removeAll(keepingCapacity: true) }
                if let place = open.last(where: { $0.key == key })?.place, batches[place].requests.count < mostRequests
                {
                    batches[place].requests.reserveCapacity(mostRequests)
                    batches[place].requests.append(request)
                    continue
                }
                if open.count == mostRequests { open.removeFirst() }
                open.append((key, batches.count))
            } else {
                open = []
            }
            batches.append(ScriptBatch(request))
        }
        return batches
    }

    /// How many replies the server sends.
    var replyCount: Int { requests[0].commands.count + (requests[0].call == nil ? 0 : 1) }

    /// Encodes the requests.
    func write(into buffer: inout ByteBuffer) {
        let first = requests[0]
        for command in first.commands { command.write(into: &buffer) }
        guard let script = requests.count > 1 ? first.batch?.script : first.call?.script else { return }
        var call = ScriptCall(requests: requests.count, salt: first.salt)
        for request in requests { request.call?.write(to: &call) }
        requests.first { $0.trailer != nil }?.trailer?.write(to: &call)
        call.write(into: &buffer, script, isKnown: requests.allSatisfy { $0.isKnown })
    }

    /// Gives each request its part of the reply. A request whose fate the reply does not show fails as unanswered: its
    /// retry travels alone, and so meets its own error.
    func deliver(_ reply: RESPValue) {
        guard requests.count > 1 else { return requests[0].succeed(reply) }
        switch reply {
        case .integer: for request in requests { request.succeed(reply) }
        case .array(let parts) where parts.count == requests.count:
            for (request, part) in zip(requests, parts) { request.succeed(part) }
        // A missing right may be that for the keys of one request.
        case .error(let error) where error.isCrossSlot || error.code != "NOPERM" && error.code != "ERR":
            for request in requests { request.succeed(reply) }
        default: for request in requests { request.fail(.unanswered("a script for several requests has failed")) }
        }
    }
}
