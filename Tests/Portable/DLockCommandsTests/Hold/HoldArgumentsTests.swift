import ArgumentParser
import LockStores
import Testing

@testable import DLockCommands
@testable import TestSupport

/// The command line of `dlock hold`, which holds a lock for as long as a script keeps the descriptor `--fd` open.
@Suite struct HoldArgumentsTests {
    @Test(arguments: [
        "x", "--fd 9", "--fd -1 x", "--fd nine x", "--fd 9 x true", "--fd 9 -sx x", "--fd 9 --record x",
        "--fd 1 --print-env x",
    ])
    func `An invalid command line of hold is refused`(line: String) {
        let words = line.split(separator: " ").map { ByteString(String($0)) }
        #expect(throws: ValidationError.self) { try HoldArguments.read(words) }
    }

    /// With `-E 0` a busy lock exits with 0, so the script would continue without it. With a choice of resources and no
    /// `--print-env`, the script cannot know which resource it has.
    @Test(arguments: [
        ("-n -E 0", true), ("-q -E 0", true), ("-n -E 3", false), ("--one-of a,b", true),
        ("--one-of a,b --print-env", false), ("--one-of a", false), ("--one-of a,b --count 2", false),
        ("--label -n", true), ("--label=-n", false), ("--also y\r", true),
    ])
    func `Options of hold that would mislead a script are refused`(options: String, isRefused: Bool) {
        let words = "--fd 9 \(options) x".split(separator: " ").map { ByteString(String($0)) }
        let arguments = try? HoldArguments.read(words)
        #expect((arguments == nil) == isRefused)
    }

    /// The keeper is the background process that holds the lock. A store reads its files again when it reconnects, so a
    /// relative path to one of them ties the keeper to its working directory.
    @Test(
        arguments: [
            ("./locks", nil, false), ("redis://db?password-file=/etc/secret&prefix=app", nil, false),
            ("redis://db?prefix=app&password-file=my%20secret", nil, true), ("k8s:", "/etc/secret:my secret", true),
            ("k8s:", "/etc/secret", false),
        ] as [(String, String?, Bool)]
    )
    func `A keeper stays in its folder only for a relative path of its store`(
        store: String,
        kubeconfig: String?,
        stays: Bool
    ) {
        let choice = StoreChoice(store: .folder("/locks"), kind: nil, source: .argument, text: store)
        let needsFolder = choice.needsCurrentFolder(
            environment: { $0 == "KUBECONFIG" ? kubeconfig : nil },
            exists: ["/etc/secret", "my secret", "./locks"].contains
        )
        #expect(needsFolder == stays)
    }

    /// `hold` has a parser of its own, apart from the type that supplies its help, so the two could differ.
    @Test func `The help of hold shows exactly the options that hold accepts`() throws {
        let root = try CommandDescription(DLock._dumpHelp())
        let shown = try #require(root.subcommands?.first { $0.commandName == "hold" }?.arguments)
        let names = shown.flatMap(\.spellings).filter { $0.hasPrefix("--") }.map { String($0.prefix { $0 != " " }) }
        let read = CommandOption.ofHold.map { "--\($0.name)" }
        #expect(Set(names) == Set(read + ["--version", "--help"]))
    }
}
