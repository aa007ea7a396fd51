import DistributedLocks
import SystemCLibrary

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// Runs `kubectl` or a credential plugin, and collects its standard output. The program has no standard input, and
/// shares this process's standard error.
///
/// A program that exceeds the timeout or prints too much is killed, but not the programs that it has started. No
/// error quotes the output, which may have secrets.
///
/// The timeout is 30 s, whatever the caller's own wait is.
struct Subprocess: Sendable {
    /// What error messages call the program.
    let title: String
    /// The program and its arguments.
    var words: [String]
    /// Added to the environment of this process.
    var variables: [String: String]
    /// What the user should do if the program is missing.
    var advice: String
    var timeout = Duration.seconds(30)

    private static let longestOutput = 1 << 20

    /// Blocks until the program has ended, and returns its output.
    func run(on clock: LeaseClock) throws(LockError) -> [UInt8] {
        var ends: [Int32] = [0, 0]
        guard pipe(&ends) == 0 else { throw failure("cannot be started: \(PlatformErrno.current.text)") }
        defer { for end in ends { close(end) } }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        let deadline = clock.now.advanced(by: timeout)
        let child = try spawn(output: ends[1])
        var output: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 16_384)
        var status: Int32 = 0
        var hasEnded = false
        // The loop waits for the exit, not for the end of the pipe, which a daemon of the plugin may keep open.
        while clock.now < deadline, output.count <= Self.longestOutput {
            hasEnded = hasEnded || waitpid(child, &status, WNOHANG) != 0
            var readable = pollfd(fd: ends[0], events: Int16(POLLIN), revents: 0)
            if poll(&readable, 1, hasEnded ? 0 : 5) > 0 {
                let count = read(ends[0], &chunk, chunk.count)
                output += chunk.prefix(max(0, count))
            } else if hasEnded {
                guard status == 0 else { throw failure("has failed; see its message on standard error") }
                return output
            }
        }
        if !hasEnded {
            kill(child, SIGKILL)
            waitpid(child, nil, 0)
        }
        throw failure(
            output.count > Self.longestOutput ? "prints too much" : "has not ended within \(timeout.shortText)"
        )
    }

    private func failure(_ text: String) -> LockError { .invalid("\(title) \(text)") }

    private func spawn(output: Int32) throws(LockError) -> pid_t {
        #if os(Linux) || os(macOS)
            let environment = ProcessInfo.processInfo.environment.merging(variables) { $1 }
            let folders = (environment["PATH"] ?? "/usr/local/bin:/usr/bin:/bin").split(separator: ":")
            let paths =
                words[0].contains("/") ? [words[0]] : folders.filter { $0.first == "/" }.map { "\($0)/\(words[0])" }
            guard let path = paths.first(where: { access($0, X_OK) == 0 }) else {
                throw failure("was not found; \(advice)")
            }
            #if os(Linux)
                var actions = posix_spawn_file_actions_t()
                var attributes = posix_spawnattr_t()
            #else
                var actions: posix_spawn_file_actions_t?
                var attributes: posix_spawnattr_t?
            #endif
            let arguments = words.map { strdup($0) }
            let pairs = environment.map { strdup("\($0)=\($1)") }
            posix_spawn_file_actions_init(&actions)
            posix_spawnattr_init(&attributes)
            defer {
                posix_spawn_file_actions_destroy(&actions)
                posix_spawnattr_destroy(&attributes)
                for text in arguments + pairs { free(text) }
            }
            posix_spawn_file_actions_adddup2(&actions, output, 1)
            posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
            // The child gets an empty signal mask, since it would inherit that of this thread, which may block all
            // signals.
            var signals = sigset_t()
            sigemptyset(&signals)
            posix_spawnattr_setsigmask(&attributes, &signals)
            posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK))
            var child = pid_t()
            let code = posix_spawn(&child, path, &actions, &attributes, arguments + [nil], pairs + [nil])
            guard code == 0 else { throw failure("cannot be started: \(PlatformErrno(code: code).text)") }
            return child
        #else
            throw failure("cannot be started on this platform; \(advice)")
        #endif
    }
}
