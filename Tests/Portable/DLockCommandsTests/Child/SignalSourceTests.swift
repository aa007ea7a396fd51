import SystemCLibrary
import TestSupport
import Testing

@testable import DLockCommands

@Suite(.timeLimit(.minutes(10))) struct SignalSourceTests {
    private let signals = SignalSource()

    @Test func `Signals are kept in order and without repetitions`() async {
        for signal in [SIGINT, SIGTERM, SIGINT, SIGHUP] {
            signals.deliver(signal)
        }
        #expect(await signals.next() == SIGINT)
        #expect(signals.poll() == SIGTERM)
        #expect(await signals.next() == SIGHUP)
        #expect(signals.poll() == nil)
    }

    @Test func `A cancelled consumer takes no signal`() async {
        for _ in 0..<200 {
            let waiting = Task { [signals] in await signals.next() }
            async let delivery: Void = { [signals] in signals.deliver(SIGUSR1) }()
            waiting.cancel()
            await delivery
            let taken = await waiting.value
            #expect([taken, signals.poll()].compactMap { $0 } == [SIGUSR1])
        }
    }

    @Test func `A new consumer gets the signals that are waiting already`() async {
        signals.deliver(SIGTERM)
        await confirmation(expectedCount: 2) { arrival in
            signals.onArrival { arrival() }
            signals.deliver(SIGINT)
            signals.onArrival(nil)
            signals.deliver(SIGHUP)
        }
        #expect(signals.poll() == SIGTERM)
    }

    @Test func `A process that would not notice its continuation is not stopped`() async {
        #expect(await signals.stopSelf() == false)
    }
}
