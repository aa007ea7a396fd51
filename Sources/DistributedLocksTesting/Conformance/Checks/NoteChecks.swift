import DistributedLocks

extension StoreConformance {
    static let notes = [
        ConformanceCheck(
            "notes.latest",
            "a holder leaves a note that every client reads, replaces it, and removes it; it outlives the claim",
            if: .keepsNotes
        ) { scene in
            try await expect([], "a name without a note has an empty one", scene)
            let claim = try await scene.hold()
            let longest = (0..<LockNote.maximumLength).map { UInt8(truncatingIfNeeded: $0) }
            let notes: [[UInt8]] = [longest, [0], Array("a note".utf8), [], longest]
            for bytes in notes {
                for _ in 0..<2 { try await write(bytes, under: claim, scene) }
                try await expect(bytes, "every client reads the latest note", scene)
            }
            try await scene.release(claim)
            try await expect(longest, "a note outlives the claim that left it", scene)
            let next = try await scene.hold(on: 1)
            try await write([1], under: next, on: 1, scene)
            try await expect([1], "every client reads the latest note", scene)
        },
        ConformanceCheck("notes.wrongOwner", "only a claim that is held leaves a note", if: .keepsNotes) { scene in
            for client in scene.clients.indices {
                try await write([1], under: scene.claim(), on: client, isHeld: false, scene)
            }
            let held = try await scene.hold()
            try await write([2], under: held, scene)
            for client in scene.clients.indices {
                try await write([3], under: scene.claim(), on: client, isHeld: false, scene)
            }
            if scene.capabilities.ordering == .fifo {
                let waiter = try await scene.queue(scene.claim(), on: 1)
                try await write([4], under: waiter.claim, on: 1, isHeld: false, scene)
                try await scene.withdraw(waiter)
            }
            try await scene.release(held)
            try await write([5], under: held, isHeld: false, scene)
            try await expect([2], "the note stays that of the holder", scene)
        },
        ConformanceCheck(
            "notes.names",
            "each name has a note of its own, byte by byte, and a note makes no lock",
            if: .keepsNotes
        ) { scene in
            let endings: [[UInt8]] = [
                [], [0xFF], [0xFE], [0xC3], [0], Array("a".utf8), Array("A".utf8), Array("/a".utf8),
            ]
            let names = try endings.map { try LockName(bytes: Array(scene.prefix.utf8) + $0) }
            for (number, name) in names.enumerated() {
                let claim = scene.claim(of: name)
                try await scene.takeAtOnce(claim, on: number, "similar names can be held side by side")
                try await write([UInt8(number)], under: claim, on: number, scene)
                try await scene.release(claim, on: number)
            }
            for (number, name) in names.enumerated() {
                try await expect([UInt8(number)], of: name, "each name has the note that was left beside it", scene)
            }
            guard scene.capabilities.listsNames else { return }
            let listed = try await scene.client(0).list().filter { $0.name.bytes.starts(with: scene.prefix.utf8) }
            try scene.expect(
                listed.isEmpty,
                "the list does not show names that only have a note",
                seen: "\(listed.count)"
            )
        },
        ConformanceCheck(
            "notes.time",
            "with a note comes the time of the store, which advances from one client to the next",
            if: .keepsNotes,
            modes: []
        ) { scene in
            var last = try await note(scene).storeTime
            for client in scene.clients.indices {
                // On every clock that a store may use.
                try await scene.observe()
                if scene.fixture.pass != nil { try await scene.advance(by: scene.fixture.observation) }
                let time = try await note(scene, on: client).storeTime
                try scene.expect(time > last, "the time of the store advances", seen: "\(time) after \(last)")
                last = time
            }
        },
        ConformanceCheck(
            "notes.once",
            "of all services that have work for one slot, one does it",
            if: .keepsNotes
        ) { scene in
            scene.journal.step = "work for a slot ends"
            for slot in ["one", "two"] {
                let runs = Recorder<Int>()
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for (number, service) in scene.services.enumerated() {
                        let lock = service.lock(scene.name)
                        group.addTask {
                            _ = try await lock.once(in: slot, timeout: nil) { _ in runs.add(number) }
                        }
                    }
                    try await group.waitForAll()
                }
                try scene.expect(runs.all.count == 1, "the work of a slot is done once", seen: "\(runs.all.count) runs")
            }
        },
        ConformanceCheck(
            "notes.refused",
            "a store that keeps no notes says so",
            if: .cannotKeepNotes,
            modes: []
        ) { scene in
            try await scene.expectUnsupported("note(of:)") { try await $0.note(of: scene.name) }
        },
    ]

    private static func note(_ scene: Scene, on client: Int = 0, of name: LockName? = nil) async throws -> LockNote {
        scene.journal.step = "a note can be read"
        return try await scene.client(client).note(of: name ?? scene.name)
    }

    /// Every client must read these bytes.
    private static func expect(_ bytes: [UInt8], of name: LockName? = nil, _ promise: String, _ scene: Scene)
        async throws
    {
        for client in scene.clients.indices {
            let seen = try await note(scene, on: client, of: name).bytes
            try scene.expect(
                seen == bytes,
                promise,
                seen: "\(seen.count) bytes that are not the \(bytes.count) expected"
            )
        }
    }

    private static func write(
        _ bytes: [UInt8],
        under claim: LockClaim,
        on client: Int = 0,
        isHeld: Bool = true,
        _ scene: Scene
    ) async throws {
        scene.journal.step = "the request to leave a note is answered"
        let isWritten = try await scene.client(client).writeNote(bytes, under: claim, keptFor: scene.longTTL)
        let promise = isHeld ? "a holder can leave a note, also again" : "a claim that is not held leaves no note"
        try scene.expect(isWritten == isHeld, promise, seen: "it was \(isWritten ? "" : "not ")written")
    }
}
