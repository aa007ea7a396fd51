import DistributedLocksTesting
import Foundation
import Testing

/// The kept cases of each target: what servers, files and people send, and what once went wrong.
@Suite struct CorpusTests {
    /// The cases of a target by their names.
    private static func cases(of target: FuzzTarget) throws -> [(name: String, bytes: [UInt8])] {
        let folder = try #require(Bundle.module.resourceURL).appending(path: "Corpus").appending(path: target.name)
        return try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted().map { name in
            (name, Array(try Data(contentsOf: folder.appending(path: name))))
        }
    }

    @Test(arguments: FuzzTarget.all.map(\.name))
    func `The properties of a target hold for its corpus`(_ name: String) throws {
        let target = try #require(FuzzTarget.named(name))
        let cases = try Self.cases(of: target)
        #expect(cases.count >= 3)
        for (name, bytes) in cases {
            #expect(throws: Never.self, "\(target.name)/\(name)") { try target.check(bytes) }
        }
    }

    @Test(arguments: FuzzTarget.all.map(\.name))
    func `The properties of a target hold for its corpus cut short and changed in one byte`(_ name: String) throws {
        let target = try #require(FuzzTarget.named(name))
        for (name, bytes) in try Self.cases(of: target) where bytes.count <= 200 {
            for index in bytes.indices {
                #expect(throws: Never.self, "\(target.name)/\(name), \(index) bytes") {
                    try target.check(Array(bytes[..<index]))
                }
                var changed = bytes
                changed[index] ^= 0x80
                #expect(throws: Never.self, "\(target.name)/\(name), byte \(index)") { try target.check(changed) }
            }
        }
    }

    /// `DLOCK_SEEDS` asks for more mutations than the usual ones.
    private static let asked = ProcessInfo.processInfo.environment["DLOCK_SEEDS"].flatMap { UInt64($0) } ?? 0

    @Test(
        .serialized,
        arguments: [
            "resp", "redis-replies", "jute-frames", "jute-records", "node-names", "node-data", "postgres",
            "postgres-answers", "certificates", "sasl-challenge",
        ]
    )
    func `The properties of a target hold for mutations of its corpus`(_ name: String) async throws {
        let target = try #require(FuzzTarget.named(name))
        let cases = try Self.cases(of: target).map(\.bytes)
        for seed in 0..<max(2_000, Self.asked) {
            if seed % 20 == 0 { await Task.yield() }
            var random = SeededGenerator(seed: seed)
            var bytes = cases.randomElement(using: &random) ?? []
            for _ in 0...Int.random(in: 0...3, using: &random) { Self.mutate(&bytes, cases, &random) }
            #expect(throws: Never.self, "\(name), seed \(seed)") { try target.check(bytes) }
        }
    }

    private static func mutate(_ bytes: inout [UInt8], _ cases: [[UInt8]], _ random: inout SeededGenerator) {
        let index = Int.random(in: 0...bytes.count, using: &random)
        let end = min(bytes.count, index + Int.random(in: 0...8, using: &random))
        let odd: [UInt8] = [0, 1, 2, 3, 4, 0x7F, 0x80, 0xFE, 0xFF] + "\t\n\r -/09?%=_+:$*,#!(~>|".utf8
        switch Int.random(in: 0..<8, using: &random) {
        case 0 where index < bytes.count: bytes[index] ^= 1 << UInt8.random(in: 0..<8, using: &random)
        case 1 where index < bytes.count: bytes[index] = odd.randomElement(using: &random) ?? 0
        case 2: bytes.removeSubrange(index..<end)
        case 3: bytes.insert(contentsOf: bytes[index..<end], at: index)
        case 4: bytes.insert(odd.randomElement(using: &random) ?? 0, at: index)
        case 5: bytes.removeSubrange(end...)
        // The last byte is a decision of the target.
        case 6: bytes.append(.random(in: 0...255, using: &random))
        default: bytes.insert(contentsOf: cases.randomElement(using: &random) ?? [], at: index)
        }
    }

    @Test func `A property that does not hold is a violation with its words`() {
        #expect(throws: Violation.self) { try require(false, "words") }
    }
}
