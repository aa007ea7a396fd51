import Testing

@testable import DLockCommands

/// Detects a variable or template that nothing has expanded in a slot: the name, such as a date or a version, for which
/// a job runs once. Such a slot never changes, so the job would not run again.
@Suite struct PlaceholderTests {
    @Test(arguments: [
        "$(date +%F)", "$(date", "$VERSION", "v${VERSION}", "$(VERSION)", "`date`", "{{ .Values.tag }}", "%F",
        "%Y-%m-%d",
        "%VERSION%",
    ])
    func `What a shell or a template would replace is a placeholder`(_ slot: String) {
        #expect(Placeholder.occurs(in: slot))
    }

    @Test(arguments: ["v42", "2027-03-29", "2027-W13", "5$", "$5", "100%", "feature%2Fa", "%C3%A4", "{a}"])
    func `A slot without a variable or a template has no placeholder`(_ slot: String) {
        #expect(!Placeholder.occurs(in: slot))
    }
}
