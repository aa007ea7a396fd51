import Testing

@testable import ServerSupport

/// See `scripts/versions`.
@Suite(.serialized, .enabled(if: EarlierVersion.program != nil, "scripts/versions names an earlier program"))
struct KubernetesVersionTests {
    @Test(arguments: VersionContest.Crowd.allCases)
    func `Processes of an earlier version and of this one share a namespace fairly`(_ crowd: VersionContest.Crowd)
        async throws
    {
        let earlier = try #require(EarlierVersion.program)
        let report = try await VersionContest.run(at: TestNamespace().url(), crowd, against: earlier)
        print("\n\(report)")
        #expect(report.violations.isEmpty, "\(report.violations.prefix(20).joined(separator: "\n"))")
        #expect(report.handOvers > 5, "the versions have not handed the lock to each other")
    }
}
