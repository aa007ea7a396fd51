import DistributedLocks
import Testing

@testable import ZooKeeperLocks

/// `ZooKeeperClaims` tracks a store's claims (requests for locks) for as long as servers may have nodes of them. A
/// waiting claim must learn of everything that affects its wait. After a reconnect it is told that it is "unsure": it
/// may have missed a watch event.
@Suite struct WaitingClaimsTests {
    private let claims = ZooKeeperClaims(label: "x", limits: ZooKeeperLimits())
    private let owner = OwnerID(high: 0, low: 1)

    /// The notifications that a claim gets if it waits while `events` happen. `connection` is the number of the last
    /// connection that the claim knows of; with `nil` it asks for no such check.
    private func notices(knowing connection: Int?, _ events: () -> Void = {}) async throws -> [String] {
        let (stream, wait) = AsyncStream.makeStream(of: WaitEnd.self)
        let claim = LockClaim(name: try LockName("a"), mode: .exclusive, owner: owner)
        claims.beginWait(of: claim, wait, knowing: connection)
        events()
        wait.finish()
        return await stream.reduce(into: []) { notices, end in
            if case .failed(let error) = end { notices.append("\(error)") } else { notices.append("\(end)") }
        }
    }

    @Test func `A claim is told of a reconnect during its wait, or else when its next wait begins`()
        async throws
    {
        let heard = try await notices(knowing: 0) {
            claims.connected()
            claims.endWait(of: owner)
            claims.connected()
        }
        #expect(heard == ["unsure"] && claims.connection == 2)
        #expect(try await notices(knowing: 1) == ["unsure"])
        #expect(try await notices(knowing: 2) == [])
        #expect(try await notices(knowing: nil) == [])
    }

    @Test func `A wait ends with a denial, with the release of its claim, and with the end of the store`() async throws
    {
        let (denied, closed) = (LockError.denied(store: "x", reason: "no"), LockError.closed(store: "x"))
        #expect(try await notices(knowing: 0) { claims.failWaiters(denied) } == ["\(denied)"])
        #expect(try await notices(knowing: 0) { claims.remove(owner) } == ["\(CancellationError())"])
        #expect(try await notices(knowing: 0) { claims.close() } == ["\(closed)"])
        #expect(try await notices(knowing: 0) == ["\(closed)"])
    }

    /// Only `/a/1` is deleted. A claim with other nodes, or with a creation of unknown outcome (`uncertain`), stays.
    @Test func `Deleting the nodes of a lost lock removes its claim, unless it has asked for new nodes`() throws {
        let claim = LockClaim(name: try LockName("a"), mode: .exclusive, owner: owner)
        for (nodes, stays) in [
            (ZooKeeperClaims.Nodes.uncertain, true), (.known(["/a/2"]), true), (.known(["/a/1"]), false),
        ] {
            claims.note(nodes, of: claim)
            claims.cleared(ClaimNodes(sessionID: 1, czxid: 1, paths: ["/a/1"]), of: owner)
            #expect(claims.nodes(of: owner) == (stays ? nodes : nil))
        }
    }
}
