import Foundation
import Glibc
import TestSupport

/// A C file of this folder, as a library that a program loads before all others. The library may read a time from the
/// file that `DLOCK_CLOCK` names, and the test can change that time while the program runs.
final class PreloadedLibrary: Sendable {
    /// The libraries that this process has compiled, by source.
    private static let compiled = Shared<[String: Data]>([:])

    let folder: TemporaryFolder

    /// Blocks until the library is compiled. The time is zero.
    init(_ source: String) throws {
        folder = TemporaryFolder()
        let path = "\(PackageRoot.path)/Tests/Support/ServerSupport/Preloading/\(source)"
        let library = URL(fileURLWithPath: folder.file("library.so"))
        try Self.compiled.withLock { compiled in
            if let bytes = compiled[source] { return try bytes.write(to: library) }
            try ChildProgram.run(["cc", "-shared", "-fPIC", "-O1", "-o", library.path, path])
            compiled[source] = try Data(contentsOf: library)
        }
        try set(.zero)
    }

    /// The environment variables of a program that loads it.
    var environment: [String: String] {
        ["LD_PRELOAD": folder.file("library.so"), "DLOCK_CLOCK": folder.file("clock")]
    }

    func set(_ time: Duration) throws {
        let file = open(folder.file("clock"), O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        defer { close(file) }
        var nanoseconds = Int64(time / .nanoseconds(1))
        guard pwrite(file, &nanoseconds, MemoryLayout<Int64>.size, 0) == MemoryLayout<Int64>.size else {
            throw TestFailure("the clock cannot be set: errno \(errno)")
        }
    }
}
