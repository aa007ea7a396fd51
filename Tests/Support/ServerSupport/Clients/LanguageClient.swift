import Foundation
import TestSupport

/// The clients in the folder `Clients` at the root, in each way to run them.
enum LanguageClient: String, CaseIterable, Sendable {
    case deno, node, python, asyncio

    static let peers = "\(PackageRoot.path)/Tests/Support/ServerSupport/Clients/Peers"

    /// The Python that `scripts/test` installs.
    static let installedPython = "\(PackageRoot.path)/.venv/bin/python3"

    // scripts/minimum-versions sets these variables.
    private static let environment = ProcessInfo.processInfo.environment
    static let denoProgram = environment["DLOCK_TEST_DENO"] ?? "\(PackageRoot.path)/.venv/bin/deno"
    static let nodeProgram = environment["DLOCK_TEST_NODE"] ?? "node"
    static let pythonProgram = environment["DLOCK_TEST_PYTHON"] ?? installedPython

    /// Whether a loss aborts a signal or cancels a task. Synchronous code can only check.
    var interruptsWork: Bool { self != .python }

    /// The words that start its runtime.
    var runtime: [String] {
        switch self {
        case .deno: return ["env", "DENO_NO_UPDATE_CHECK=1", "NO_COLOR=1", Self.denoProgram]
        case .node: return [Self.nodeProgram]
        case .python, .asyncio:
            let variables = ["PYTHONPATH=\(PackageRoot.path)/Clients/Python", "PYTHONDONTWRITEBYTECODE=1"]
            return ["env"] + variables + [Self.pythonProgram]
        }
    }

    /// The words that run a file.
    func running(_ path: String) -> [String] {
        let options = self == .deno ? ["run", "--allow-all", "--no-config", "--no-remote", "--no-npm"] : []
        return runtime + options + [path]
    }

    /// The words that start a program of the folder `Peers`, with the built `dlock`.
    func peer(_ name: String, store url: String) -> [String] {
        let program =
            switch self {
            case .deno, .node: running("\(Self.peers)/\(name).mjs")
            case .python: running("\(Self.peers)/\(name).py") + ["sync"]
            case .asyncio: running("\(Self.peers)/\(name).py") + ["asyncio"]
            }
        return ["env", "DLOCK_STORE=\(url)"] + program + [CommandLineTool.path]
    }
}
