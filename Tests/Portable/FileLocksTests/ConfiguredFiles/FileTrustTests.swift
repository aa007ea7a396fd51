import Testing

@testable import DistributedLocks

@Suite struct FileTrustTests {
    private static func objection(
        _ owner: FileTrust.Owner,
        _ mode: UInt32,
        isSecret: Bool = true,
        isMounted: Bool = false
    ) -> String? {
        FileTrust(owner: owner, mode: .init(mode), isMountedSecret: isMounted).objection(to: "/x", isSecret: isSecret)
    }

    @Test(arguments: [0o400, 0o600, 0o700, 0o444, 0o644, 0o755] as [UInt32], [FileTrust.Owner.user, .root])
    func `A file that only its owner can change is trusted`(_ mode: UInt32, _ owner: FileTrust.Owner) {
        #expect(Self.objection(owner, mode, isSecret: false) == nil)
    }

    @Test(arguments: [0o620, 0o602, 0o664, 0o666, 0o777] as [UInt32], [true, false])
    func `A file that others can change is refused`(_ mode: UInt32, _ isSecret: Bool) {
        for owner in [FileTrust.Owner.user, .root] {
            #expect(Self.objection(owner, mode, isSecret: isSecret)?.contains("chmod go-w /x") == true)
            #expect(Self.objection(owner, mode, isSecret: isSecret, isMounted: true) != nil)
        }
    }

    @Test func `A file of another user is refused`() {
        for isSecret in [true, false] {
            #expect(Self.objection(.other(1_001), 0o400, isSecret: isSecret)?.contains("user 1001") == true)
            #expect(Self.objection(.other(1_001), 0o400, isSecret: isSecret, isMounted: true) != nil)
        }
    }

    @Test func `A secret is for its owner; root may share one with a group`() {
        for mode in [0o400, 0o600, 0o700] as [UInt32] { #expect(Self.objection(.user, mode) == nil) }
        for mode in [0o400, 0o600, 0o440, 0o640] as [UInt32] { #expect(Self.objection(.root, mode) == nil) }
        for mode in [0o440, 0o640] as [UInt32] {
            #expect(Self.objection(.user, mode)?.contains("chmod g-r /x") == true)
        }
        for owner in [FileTrust.Owner.user, .root] {
            #expect(Self.objection(owner, 0o604)?.contains("chmod o-r /x") == true)
            #expect(Self.objection(owner, 0o444)?.contains("chmod o-r /x") == true)
        }
    }

    @Test func `A secret that an orchestrator has mounted may be readable within its container`() {
        for mode in [0o444, 0o644] as [UInt32] {
            #expect(Self.objection(.root, mode, isMounted: true) == nil)
            #expect(Self.objection(.user, mode, isMounted: true) != nil)
        }
        #expect(Self.objection(.user, 0o640, isMounted: true) == nil)
    }

    @Test func `On a read-only mount no user can write, but others can still read a secret`() {
        let trust = FileTrust(owner: .root, mode: 0o777, isMountedSecret: false, isReadOnly: true)
        #expect(trust.objection(to: "/x", isSecret: false) == nil)
        #expect(trust.objection(to: "/x", isSecret: true)?.contains("can be read by every user") == true)
    }
}
