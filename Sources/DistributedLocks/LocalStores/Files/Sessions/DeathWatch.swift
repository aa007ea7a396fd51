/// The watch for the end of one session.
struct DeathWatch {
    /// The pipe of the session, open for reading; `nil` if it cannot report the end of the session.
    var pipe: Descriptor?
    /// When to probe the session next; `nil` if no probe is due.
    var nextProbe: ContinuousClock.Instant?
    /// How often it has been probed since its pipe was closed by the other side.
    private var probes = 0

    /// The session is probed for about a second after the end of its pipe: the kernel closes the files of a process one
    /// after the other, and may close the pipe before it frees the lock of the `alive` file.
    private static let maximumProbes = 12
    private static let firstDelay = Duration.microseconds(300)
    /// A new watch probes a second time after this long, in case the pipe was closed before it was opened here.
    private static let secondLook = Duration.milliseconds(5)
    /// How often a session is probed if no pipe reports its end: on macOS, or when no descriptor was free.
    private static let pollInterval = Duration.milliseconds(100)
    /// How long an unneeded watch stays open. Sessions that hand a lock to each other watch each other again and again,
    /// and opening a watch costs as much as a hand-over.
    static let linger = Duration.milliseconds(250)

    /// Begins to watch.
    init(_ pipe: Descriptor?, at now: ContinuousClock.Instant) {
        self.pipe = pipe
        nextProbe = now.advanced(by: Self.secondLook)
        probes = Self.maximumProbes
    }

    /// The other side has closed the pipe.
    mutating func hungUp(at now: ContinuousClock.Instant) {
        pipe = nil
        probes = 0
        nextProbe = now
    }

    /// A probe has found the session dead.
    mutating func end() {
        pipe = nil
        nextProbe = nil
    }

    /// A probe has found the session alive.
    mutating func provedAlive(at now: ContinuousClock.Instant) {
        guard probes < Self.maximumProbes else {
            nextProbe = pipe == nil ? now.advanced(by: Self.pollInterval) : nil
            return
        }
        nextProbe = now.advanced(by: Self.firstDelay * (1 << probes))
        probes += 1
    }
}
