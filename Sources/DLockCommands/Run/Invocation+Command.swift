import ArgumentParser
import DistributedLocks
import SystemCLibrary

/// Finds the command in `dlock run [OPTIONS] NAME ...`. It is in `words`, the words after the lock's name
/// (`[--] COMMAND [ARGUMENT ...]`, or `-c LINE`), or in `shellLine`, the value of an option `-c` before the name.
///
/// A user who forgets the name has the command's first word taken for it, so several properties detect such mistakes
/// for messages. With `--lease`, which fills `leases`, no name is expected.
extension Invocation {
    private static let shellOptions: Set<ByteString> = ["-c", "--command"]
    private static let shells: Set<Substring> = ["sh", "ash", "bash", "dash", "ksh", "zsh", "csh", "tcsh", "fish"]

    /// The limit for a command's name as the holder's label, in bytes. Every store takes a label of this length.
    private static let longestCommandName = 256

    /// The command and its arguments, byte for byte; none if there is no command.
    var commandBytes: [ByteString] { command(shell: ChildEnvironment.inherited["SHELL"]) }

    /// The words to execute if `SHELL` has this value. A line is run as flock(1) does it for `-c`.
    func command(shell: ByteString?) -> [ByteString] {
        let shell = shell.flatMap { $0.bytes.isEmpty ? nil : $0 } ?? "/bin/sh"
        if let line { return [shell, "-c", line] }
        return words.first == "--" ? Array(words.dropFirst()) : words
    }

    /// The line of `-c`, before or after the name.
    private var line: ByteString? {
        if let shellLine { return ByteString(ForeignText.decode(shellLine)) }
        return words.count == 2 && Self.shellOptions.contains(words[0]) ? words[1] : nil
    }

    /// The message for a command that could not be started. Without `--` the name may have been forgotten.
    func explain(_ error: ChildLaunchError) -> String {
        guard error.isAboutCommand, leases.isEmpty, line == nil, words.first != "--" else { return error.description }
        // A file without execute permission is the more likely mistake, unless the name is a program too.
        if case .notExecutable = error, !isNameAProgram { return error.description }
        return "\(error); \"\(name)\" was taken as the name of the lock: dlock \(verb.rawValue) NAME -- COMMAND"
    }

    /// Whether the name looks like a file that flock(1) locks, and the command does not lock it too.
    var isNameMeantAsLockFile: Bool {
        leases.isEmpty && request.isNameALockFile && !commandBytes.contains { $0.text.contains("flock") }
    }

    /// The label that others see: `--label`, or the name of the command.
    var holderLabel: String? {
        if let label = request.label { return label.isEmpty ? nil : label }
        let ofLine = line.flatMap { ShellLine.firstProgram(of: $0.text) }
        let program = ofLine.map { Array($0.utf8) } ?? commandBytes.first?.bytes ?? []
        let name = program.split(separator: UInt8(ascii: "/")).last ?? []
        let text = String(decoding: name, as: UTF8.self)
        // Cut between characters.
        var end = text.startIndex
        while end < text.endIndex, text[...end].utf8.count <= Self.longestCommandName { end = text.index(after: end) }
        return end == text.startIndex ? nil : String(text[..<end])
    }

    /// Whether the name is a shell that was meant to run: it follows the only `--`, or begins `sh -c LINE`.
    var isNameMeantAsShell: Bool {
        guard leases.isEmpty, let first = words.first, first != "--" else { return false }
        guard let program = name.text.split(separator: "/").last, Self.shells.contains(program) else { return false }
        return nameFollowsDashes || first == "-c"
    }

    /// Whether the name may have been left out, as in `dlock run -- echo hi`: a program follows the only `--`.
    var isNameMeantAsCommand: Bool {
        guard nameFollowsDashes, let first = words.first, first != "--" else { return false }
        return isNameAProgram
    }

    private var isNameAProgram: Bool {
        ExecutableSearch.candidates(for: ByteString(name.bytes), path: ChildEnvironment.inherited["PATH"])
            .contains { Self.isProgram($0.text) }
    }

    private static func isProgram(_ path: String) -> Bool {
        var info = stat()
        return stat(path, &info) == 0 && info.st_mode & S_IFMT == S_IFREG && access(path, X_OK) == 0
    }

    /// Refuses words that cannot be a command, with `ValidationError`.
    func checkCommand() throws {
        if let shellLine {
            guard let first = words.first else { return }
            throw ValidationError(
                "-c already has the command, \(shellLine.debugDescription); remove \(first.text.debugDescription)"
            )
        }
        guard let first = words.first, first != "--" || words.count > 1 else {
            let lock = leases.isEmpty ? name.text : "--lease LEASE"
            let isDescriptor = verb == .run && UInt16(lock) != nil
            let hint = isDescriptor ? "; to lock a part of a script, use dlock hold --fd \(lock) NAME" : ""
            throw ValidationError("no command was given: dlock \(verb.rawValue) \(lock) -- COMMAND\(hint)")
        }
        guard first != "--", first.bytes.first == UInt8(ascii: "-"), first.bytes.count > 1 else { return }
        guard Self.shellOptions.contains(first) else {
            throw ValidationError(
                "\(first.text): options go before the name; a command that begins with a dash goes after --"
            )
        }
        guard words.count == 2 else {
            throw ValidationError("\(first.text) takes one argument, the whole line for the shell in quotes")
        }
    }
}
