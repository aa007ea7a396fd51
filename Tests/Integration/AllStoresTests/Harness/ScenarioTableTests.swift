import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Keeps the documented table of test scenarios and stores in step with `Scenario`, the list of faults that every store
/// has to survive. A cell is "yes", or "no" with the reason why that store is exempt. A failure prints the right rows.
@Suite struct ScenarioTableTests {
    private func cell(_ scenario: Scenario, _ store: TestedStore) -> String {
        scenario.obstacle(on: store).map { "no: \($0)" } ?? "yes"
    }

    @Test func `The table of scenarios in architecture.md matches the tests`() throws {
        let page = try String(contentsOfFile: "\(PackageRoot.path)/docs/internals/architecture.md", encoding: .utf8)
        let rows = Scenario.allCases.map { scenario in
            "| " + ([scenario.rawValue] + TestedStore.servers.map { cell(scenario, $0) }).joined(separator: " | ")
                + " |\n"
        }
        #expect(page.contains("---|\n" + rows.joined() + "\n"), "\n\(rows.joined())")
    }
}
