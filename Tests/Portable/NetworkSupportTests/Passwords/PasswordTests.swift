import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@Suite struct PasswordTests {
    private let folder = TemporaryFolder()

    private static func find(
        _ written: String?,
        _ file: String?,
        _ variable: String?
    ) throws(LockError) -> Password? {
        try Password.find(written: written, file: file, variable: variable, fallback: "F") { "of \($0)" }
    }

    private func refusal(of file: String) -> String {
        let error = #expect(throws: LockError.self) { try Self.find(nil, file, nil) }
        return error?.description ?? ""
    }

    @Test func `No description of a password's source shows the password`() {
        let password = Password("sesame", source: .variable("X"))
        #expect(!Secret.shown(password).contains("sesame"))
        #expect(!Secret.shown(Optional(password) as Any).contains("sesame"))
        #expect(!Secret.shown([password]).contains("sesame"))
    }

    @Test func `Exactly one place may have it`() throws {
        #expect(try Self.find("a", nil, nil) == Password("a", source: .given))
        #expect(try Self.find(nil, nil, "X") == Password("of X", source: .variable("X")))
        #expect(try Self.find(nil, nil, nil) == Password("of F", source: .fallback("F")))
        for (written, file, variable) in [("a", "b", nil), ("a", nil, "c"), (nil, "b", "c"), ("a", "b", "c")] {
            #expect(throws: LockError.self) { try Self.find(written, file, variable) }
        }
    }

    @Test(arguments: [
        ("secret\n", "secret"), ("secret", "secret"), ("secret\r\nmore\n", "secret"), ("se cret \nx", "se cret "),
        ("secret\r", "secret"), ("\u{FEFF}secret\n", "secret"), ("secret\r\r\n", "secret"), (" s \n", " s "),
        ("ü%40\n", "ü%40"),
        (String(repeating: "x", count: 65_536) + "\n", String(repeating: "x", count: 65_536)),
    ])
    func `The first line of a file is the password`(_ contents: String, _ expected: String) throws {
        let file = try folder.file("password", contents)
        #expect(try Self.find(nil, file, nil) == Password(expected, source: .file(file)))
    }

    @Test func `A file that cannot be a password file is refused`() throws {
        #expect(refusal(of: "/nowhere/password").contains("cannot open the password file"))
        #expect(refusal(of: folder.path).contains("is not a regular file"))
        #expect(refusal(of: "/dev/null").contains("is not a regular file"))
        #expect(refusal(of: try folder.file("a", "")).contains("is empty"))
        #expect(refusal(of: try folder.file("b", "\nsecret")).contains("is empty"))
        #expect(refusal(of: try folder.file("c", [0xFF, 0xFE])).contains("is not UTF-8"))
        // As PowerShell writes it.
        #expect(refusal(of: try folder.file("g", [0xFF, 0xFE, 0x73, 0, 0x0A, 0])).contains("is not UTF-8"))
        #expect(refusal(of: try folder.file("h", [0x73, 0, 0x65, 0])).contains("without zero bytes"))
        #expect(refusal(of: try folder.file("i", "\u{FEFF}\r\n")).contains("is empty"))
        #expect(refusal(of: try folder.file("d", String(repeating: "x", count: 65_537))).contains("longer than 65536"))
        #expect(refusal(of: try folder.file("e", "secret", mode: 0o644)).contains("chmod o-r"))
        #expect(refusal(of: try folder.file("f", "secret", mode: 0o602)).contains("chmod go-w"))
        for name in ["a", "e"] { #expect(!refusal(of: folder.file(name)).contains("secret")) }
    }

    @Test func `A file is read anew for each connection`() throws {
        let file = try folder.file("password", "one\n")
        let password = try #require(try Self.find(nil, file, nil))
        _ = try folder.file("password", "two\n")
        #expect(try password.current() == "two")
        _ = try folder.file("password", "two\n", mode: 0o644)
        #expect(throws: LockError.self) { try password.current() }
        try FileManager.default.removeItem(atPath: file)
        #expect(throws: LockError.self) { try password.current() }
        _ = try folder.file("password", "three\n")
        #expect(try password.current() == "three")
    }

    @Test func `Line ends behind the password in a variable do not count, and blanks do`() throws {
        func find(_ value: String, fallback: String? = nil) throws -> String? {
            let variable = fallback == nil ? "X" : nil
            let password = try Password.find(written: nil, file: nil, variable: variable, fallback: fallback) { _ in
                value
            }
            #expect(try password?.current { _ in value } == password?.text)
            return password?.text
        }
        for (value, expected) in [
            ("one\n", "one"), ("one\r\n", "one"), ("\u{FEFF}one", "one"), ("one ", "one "), ("o\ne", "o\ne"),
        ] {
            #expect(try find(value) == expected)
            #expect(try find(value, fallback: "F") == expected)
        }
        #expect(throws: LockError.self) { try find("\n") }
        #expect(try find("\n", fallback: "F") == nil)
    }

    @Test func `A variable is read anew, and counts as unchanged once it is taken out of the environment`() throws {
        for source in [Password.Source.variable("X"), .fallback("X")] {
            let password = Password("one", source: source)
            #expect(try password.current { $0 == "X" ? "two" : nil } == "two")
            #expect(try password.current { _ in "" } == "one")
            #expect(try password.current { _ in nil } == "one")
        }
        #expect(try Password("given", source: .given).current() == "given")
    }
}
