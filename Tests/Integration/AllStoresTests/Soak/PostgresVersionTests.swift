import TestSupport
import Testing

@testable import ServerSupport

/// See `scripts/versions`.
@Suite(.serialized, .enabled(if: EarlierVersion.program != nil, "scripts/versions names an earlier program"))
struct PostgresVersionTests {
    @Test(arguments: VersionContest.Crowd.allCases)
    func `Both versions share a database fairly before, during and after its upgrade`(_ crowd: VersionContest.Crowd)
        async throws
    {
        let (earlier, schema) = (try #require(EarlierVersion.program), try await TestSchema.new())
        let script = try PeerProcess([earlier, "schema"])
        try await script.finished()
        try await schema.connect().run(script.output)
        async let contest = VersionContest.run(at: schema.url(), crowd, against: earlier)
        try await Task.sleep(for: EarlierVersion.duration / 2)
        try await schema.upgrade()
        let report = try await contest
        print("\n\(report)")
        #expect(report.violations.isEmpty, "\(report.violations.prefix(20).joined(separator: "\n"))")
        #expect(report.handOvers > 5, "the versions have not handed the lock to each other")
    }
}
