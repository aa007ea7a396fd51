import TestSupport

@testable import ServerSupport

/// Starts programs in all languages for one name, and reads their ``RefereeLog``.
struct Contest {
    enum Language: String, CaseIterable {
        case swift, shell, python, deno
    }

    enum Role: String {
        /// Tries the job once, and exits.
        case once
        case job
        case lead
    }

    /// A killed Swift program keeps its lock for this long.
    static let lease = Duration.seconds(8)

    let url: String
    let name: String
    var period = Duration.seconds(1)
    private let folder = TemporaryFolder()

    init(url: String, name: String) {
        self.url = url
        self.name = name
    }

    var log: RefereeLog { get throws { try RefereeLog(folder.text("log")) } }

    func start(_ role: Role, in language: Language) throws -> PeerProcess {
        let variables = ["DLOCK_STORE=\(url)", "DLOCK=\(CommandLineTool.path)"]
        let times = [period, Self.lease].map { "\(Int64($0 / .milliseconds(1)))" }
        let arguments = [role.rawValue, name, folder.path, language.rawValue] + times
        return try PeerProcess(["env", "--default-signal"] + variables + program(language) + arguments)
    }

    /// Starts one program in each language.
    func startAll(_ role: Role) throws -> [Language: PeerProcess] {
        try Dictionary(uniqueKeysWithValues: Language.allCases.map { ($0, try start(role, in: $0)) })
    }

    /// From now on, each run of the job lasts until its process is killed.
    func makeRunsHang() {
        folder.create("hang")
    }

    private func program(_ language: Language) -> [String] {
        switch language {
        case .swift: [ProbeProcess.executable, url, "contestant"]
        case .shell: ["sh", "\(LanguageClient.peers)/contestant.sh"]
        case .python: LanguageClient.python.running("\(LanguageClient.peers)/contestant.py")
        case .deno: LanguageClient.deno.running("\(LanguageClient.peers)/contestant.mjs")
        }
    }
}
