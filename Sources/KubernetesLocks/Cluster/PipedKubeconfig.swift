import DistributedLocks
import SystemCLibrary

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The contents of a kubeconfig that can be read only once: a pipe, as in `KUBECONFIG=<(…)`, or a device such as
/// `/dev/null`. So a second store, `dlock bench`, a nested `dlock` and the guard process cannot use it.
///
/// The contents are read into memory, within limits of size and time. They may have secrets, so a copy for `kubectl` is
/// readable only by this user.
struct PipedKubeconfig {
    private static let largestSize = 1 << 22
    private static let timeoutSeconds: Int32 = 30

    private let path: String
    private(set) var bytes: [UInt8] = []

    /// Reads `path` to its end; `nil` if it is a regular file.
    init?(_ path: String) throws(LockError) {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG else { return nil }
        self.path = path
        // A pipe without a writer must not block forever.
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw failure(Self.reason) }
        defer { close(descriptor) }
        while let chunk = try nextChunk(of: descriptor) {
            bytes += chunk
            guard bytes.count <= Self.largestSize else { throw failure("it is too large") }
        }
    }

    /// Writes a private file for `kubectl`, which may read it twice. The caller removes it.
    ///
    /// - Returns: Its path; `nil` if there is nothing to copy.
    func makeCopy() throws(LockError) -> String? {
        guard !bytes.isEmpty else { return nil }
        // The copy has secrets, so memory is better than a disk.
        let folder = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : FileManager.default.temporaryDirectory.path
        var template = Array("\(folder)/dlock-XXXXXX".utf8CString)
        let descriptor = mkstemp(&template)
        guard descriptor >= 0 else { throw failure("cannot copy it to \(folder): \(Self.reason); pipe it as JSON") }
        defer { close(descriptor) }
        let copy = String(decoding: template.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        guard write(descriptor, bytes, bytes.count) == bytes.count else {
            unlink(copy)
            throw failure("\(folder) has no room for a copy; pipe it as JSON")
        }
        return copy
    }

    /// Reads the next bytes. Returns `nil` at the end, and an empty chunk if the read has to be retried.
    private func nextChunk(of descriptor: Int32) throws(LockError) -> ArraySlice<UInt8>? {
        var readable = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        let ready = poll(&readable, 1, Self.timeoutSeconds * 1_000)
        guard ready != 0 else { throw failure("nothing was written to it for \(Self.timeoutSeconds) s") }
        var chunk = [UInt8](repeating: 0, count: 16_384)
        let count = ready < 0 ? -1 : read(descriptor, &chunk, chunk.count)
        if count == 0 { return nil }
        guard count > 0 || errno == EINTR || errno == EAGAIN else { throw failure(Self.reason) }
        return chunk.prefix(max(0, count))
    }

    private static var reason: String { PlatformErrno.current.text }

    private func failure(_ text: String) -> LockError {
        .invalid("cannot read the kubeconfig \(excerpt(path)): \(text)")
    }
}
