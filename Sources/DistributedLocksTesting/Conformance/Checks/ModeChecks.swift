import DistributedLocks

extension StoreConformance {
    static let modes = [
        ConformanceCheck(
            "modes.shared",
            "any number hold together in shared mode, and keep an exclusive claim out until the last has released",
            modes: [.shared, .exclusive]
        ) { scene in
            let readers = try await scene.hold(4, .shared)
            try await scene.expectHolders(readers, "shared claims hold together")
            let writer = try await scene.queue(scene.claim(), on: 1)
            for (number, reader) in readers.enumerated() {
                try await scene.observe()
                try scene.expectWaiting(writer, promise: "an exclusive claim waits for all shared ones")
                try await scene.release(reader, on: number)
            }
            try await scene.granted(writer, "an exclusive claim follows the last shared one")
        },
        ConformanceCheck(
            "modes.excludeEachOther",
            "a name that is held in one mode is refused in the others",
            modes: []
        ) { scene in
            let all: [LockMode] = [.exclusive, .shared, .permit(of: 2)]
            let modes = all.filter { scene.capabilities.modes.contains($0.kind) }
            for (number, mode) in modes.enumerated() {
                let held = scene.claim(mode)
                try await scene.take(held, on: number)
                for other in modes where other.kind != mode.kind {
                    try await scene.expectRefused(
                        scene.claim(other),
                        on: number + 1,
                        "a name that is held as \(mode) is refused as \(other)"
                    )
                }
                try await scene.release(held, on: number)
            }
        },
        ConformanceCheck(
            "modes.writerIsNotStarved",
            "a stream of readers does not keep a writer from its turn",
            if: .fifo,
            modes: [.shared, .exclusive]
        ) { scene in
            let reader = try await scene.hold(.shared)
            let writer = try await scene.queue(scene.claim(), on: 1)
            let later = try await scene.queue(4, .shared)
            try await scene.release(reader)
            try await scene.granted(writer, "a writer gets its turn before the readers that came after it")
            for attempt in later {
                try scene.expectWaiting(attempt, promise: "readers wait for the writer before them")
            }
            try await scene.release(writer.claim, on: 1)
            for attempt in later { try await scene.granted(attempt, "readers follow the writer") }
        },
        ConformanceCheck(
            "modes.permits",
            "a semaphore grants its permits, all of them and not one more",
            modes: [.permit]
        ) { scene in
            let holders = try await scene.hold(3, .permit(of: 3))
            try await scene.expectRefused(scene.claim(.permit(of: 3)), "there are no more permits than the limit")
            try await scene.release(holders[1], on: 1)
            let another = try await scene.hold(.permit(of: 3), on: 2)
            try await scene.expectHolders(
                [holders[0], holders[2], another],
                "a released permit is granted again"
            )
            try await scene.expectRefused(scene.claim(.permit(of: 3)), "there are no more permits than the limit")
        },
        ConformanceCheck(
            "modes.permitsInACrowd",
            "of many tasks of several clients, as many hold a permit at a time as there are, and all have their turn",
            modes: [.permit]
        ) { scene in
            let highest = try await crowd(scene, mode: .permit(of: 2)).highest
            try scene.expect(highest <= 2, "at most two holders of two permits", seen: "\(highest) at a time")
            try await scene.expectIdle("nothing is left when all have released")
        },
        ConformanceCheck(
            "modes.permitLimit",
            "a claim with another number of permits than the present holders is refused as invalid",
            modes: [.permit]
        ) { scene in
            let held = try await scene.hold(.permit(of: 2))
            for limit in [1, 3] {
                for client in scene.clients.indices {
                    let result = await scene.attempt(scene.claim(.permit(of: limit)), on: client)
                    guard case .failure(LockError.invalid) = result else {
                        let promise = "a request with another number of permits ends with LockError.invalid"
                        throw scene.failure(promise, seen: result.summary)
                    }
                }
            }
            try await scene.expectHolders([held], "a refused request leaves the holders alone")
            try await scene.take(scene.claim(.permit(of: 2)), on: 1)
        },
    ]
}
