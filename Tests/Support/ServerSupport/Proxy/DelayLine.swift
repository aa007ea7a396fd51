import Foundation

/// One direction of a distant connection. Bytes take half a round trip, and at first wait for the TCP handshake.
struct DelayLine {
    private let target: Int32
    private let delay: Duration
    private let connected: ContinuousClock.Instant
    private let queue = DispatchQueue(label: "delay-line")

    init(to target: Int32, roundTrip: Duration) {
        self.target = target
        delay = roundTrip / 2
        connected = .now + roundTrip
    }

    func send(_ bytes: [UInt8]) {
        let arrival = max(.now, connected) + delay
        queue.async { [target] in
            let rest = ContinuousClock.now.duration(to: arrival)
            if rest > .zero { Thread.sleep(forTimeInterval: rest / .seconds(1)) }
            _ = Descriptors.send(bytes, to: target)
        }
    }

    /// Waits until all bytes have arrived.
    func drain() { queue.sync {} }
}
