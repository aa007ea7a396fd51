package import DistributedLocks
import Glibc
import TestSupport

/// What child processes have of the connections of a store.
package enum InheritedDescriptors {
    /// The descriptors beside the three streams that a program inherits from a process with a lock.
    ///
    /// - Parameter url: The URL of the store that the process uses.
    /// - Returns: The targets of the descriptors, by number.
    /// - Throws: If the process gets no lock, or cannot run the program.
    package static func ofProgram(startedWithStoreAt url: String) async throws -> [Int: String] {
        let probe = try await ProbeProcess(url)
        probe.send("acquire a job")
        _ = try await probe.granted("a")
        probe.send("run ls -l /proc/self/fd")
        let status = try await probe.expect("ran ")
        let lines = probe.lines("").map { $0.joined(separator: " ") }
        guard status == ["0"], lines.contains(where: { $0.contains(" 1 -> ") }) else {
            throw TestFailure("ls lists no descriptors, and ends with \(status): \(lines)")
        }
        return Descriptors.listed(lines)
    }

    /// Closes a store while a child process has a copy of its connection, and waits until the server sees the end of
    /// this connection.
    ///
    /// - Parameter makeStore: Makes a store for a server at a port. The server accepts the connection, and says
    ///   nothing; the store has to wait for it for a minute.
    /// - Throws: ``TimedOut`` if the connection stays open.
    package static func closeWithCopy(_ makeStore: (Int) throws -> any LockStore) async throws {
        let port = try Descriptors.freePort()
        let listener = try Descriptors.listen(port)
        defer { close(listener) }
        let store = try makeStore(port)
        let request = Task { try await store.status(of: LockName("a")) }
        let peer = try await blocking { accept(listener, nil, nil) }
        defer { close(peer) }
        try await waitUntil("a connected socket") { Descriptors.connected(to: port).count == 1 }
        let copied = Descriptors.connected(to: port)
        let nothing = open("/dev/null", O_RDWR | O_CLOEXEC)
        defer { close(nothing) }
        let child = try ChildProgram(["sleep", "900"], input: copied.first, output: nothing, errors: nothing)
        guard copied.count == 1, !Descriptors.hasEnded(peer) else {
            throw TestFailure("the connection has ended before the store is closed")
        }
        await store.close()
        try await waitUntil("the end of the connection") { Descriptors.hasEnded(peer) }
        guard child.isRunning else { throw TestFailure("the child has ended with its copy") }
        _ = await request.result
        try await blocking { child.end(.now) }
    }
}
