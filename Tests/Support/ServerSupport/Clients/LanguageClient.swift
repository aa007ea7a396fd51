import TestSupport

/// The clients in the folder `Clients` at the root, in each way to run them.
enum LanguageClient: String, CaseIterable, Sendable {
    case deno, node, python, asyncio

    static let peers = "\(PackageRoot.path)/Tests/Support/ServerSupport/Clients/Peers"

    /// Whether a loss aborts a signal or cancels a task. Synchronous code can only check.
    var interruptsWork: Bool { self != .python }

    /// The words that start its runtime.
    var runtime: [String] {
        let root = PackageRoot.path
        switch self {
        case .deno: return ["env", "DENO_NO_UPDATE_CHECK=1", "NO_COLOR=1", "\(root)/.venv/bin/deno"]
        case .node: return ["node"]
        case .python, .asyncio:
            let variables = ["PYTHONPATH=\(root)/Clients/Python", "PYTHONDONTWRITEBYTECODE=1"]
            return ["env"] + variables + ["\(root)/.venv/bin/python3"]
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
