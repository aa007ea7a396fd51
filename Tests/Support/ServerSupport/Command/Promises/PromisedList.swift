import Foundation
import TestSupport
import Testing

/// What `dlock` offered at a commit: a text with a list for each kind of thing, made by these very tests there.
///
/// A list of today is written into the file that `DLOCK_WRITE_PROMISES` names, so that a later version can be promised,
/// too.
enum PromisedList: String {
    /// Commands, flags, options and arguments, with whether a value follows.
    case arguments
    /// What a command line must have.
    case needs
    case exitCodes = "exit codes"
    case urls = "URLs"
    case environment
    case json = "JSON"
    case kubernetesJSON = "JSON on Kubernetes"
    case groupJSON = "JSON in a group's folder"
    case serveRequests = "requests to dlock serve"
    case serveEvents = "events of dlock serve"
    case serveWords = "errors and reasons of dlock serve"

    private static let released = ["712338d", "30a6b18", "4e0df35", "8d17889", "1b66d32", "bfcbb10", "4bc79b9"]

    /// Those that have this list.
    private var commits: [String] {
        switch self {
        case .kubernetesJSON, .groupJSON: Array(Self.released.drop { $0 != "8d17889" })
        case .serveRequests, .serveEvents, .serveWords: Array(Self.released.drop { $0 != "bfcbb10" })
        default: Self.released
        }
    }

    /// The lines that any of the commits has promised.
    func lines() throws -> Set<String> { Set(try commits.flatMap(lines(of:))) }

    /// They are indented below the name of their list.
    private func lines(of commit: String) throws -> [String] {
        let path = "\(PackageRoot.path)/Tests/Integration/DLockProcessTests/Promises/Lists/\(commit).txt"
        let text = try String(contentsOfFile: path, encoding: .utf8)
        let sections = text.components(separatedBy: "\n\n").map { $0.split(separator: "\n").map(String.init) }
        let section = try #require(sections.first { $0.first == "\(rawValue):" }, "no list of \(rawValue) in \(path)")
        return section.dropFirst().map { $0.trimmingCharacters(in: .whitespaces) }
    }

    /// Checks that everything promised is there today.
    func expect(in today: Set<String>) throws {
        try write(today)
        for commit in commits {
            let gone = try lines(of: commit).filter { !today.contains($0) }
            #expect(gone.isEmpty, "scripts that were written for \(commit) need this: keep it beside what is new")
        }
    }

    /// Checks that nothing is demanded today that was not.
    func expectNothingMore(than today: Set<String>) throws {
        try write(today)
        for commit in commits {
            // No script of that version calls a later subcommand.
            let commands = Set(try Self.arguments.lines(of: commit).map { $0.split(separator: " ").prefix(2) })
            let new = today.subtracting(try lines(of: commit)).sorted().filter { line in
                let words = line.split(separator: " ")
                return words.count <= 2 || words[1].hasPrefix("-") || commands.contains(words.prefix(2))
            }
            #expect(new.isEmpty, "scripts that were written for \(commit) do not say this: give it a default")
        }
    }

    private func write(_ today: Set<String>) throws {
        guard let path = ProcessInfo.processInfo.environment["DLOCK_WRITE_PROMISES"], !path.isEmpty else { return }
        let text = "\n\(rawValue):\n" + today.sorted().map { "    \($0)\n" }.joined()
        let descriptor = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
        let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: false)
        try file.write(contentsOf: Data(text.utf8))
        try file.close()
    }
}
