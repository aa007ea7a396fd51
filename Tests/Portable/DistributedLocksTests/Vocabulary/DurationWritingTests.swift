import DistributedLocks
import Testing

@Suite struct DurationWritingTests {
    @Test(
        arguments: [
            ("700ms", .milliseconds(700)), ("0.7s", .milliseconds(700)), (".5s", .milliseconds(500)),
            ("5.", .seconds(5)),
            ("0.1ms", .microseconds(100)), ("1.0000000019s", .nanoseconds(1_000_000_001)),
            ("0.000001ms", .nanoseconds(1)),
            ("1.5h", .seconds(5_400)), ("007m", .seconds(420)), ("3650d", .seconds(3_650 * 86_400)),
            ("1h30m", .seconds(5_400)), ("1d 2h 3m 4s 5ms", .milliseconds(93_784_005)), ("90sec", .seconds(90)),
            ("2min", .seconds(120)), ("1w", .seconds(604_800)), ("30 s", .seconds(30)), ("2 hours", .seconds(7_200)),
            (" 30s\r\n", .seconds(30)), ("\u{FEFF}5", .seconds(5)),
        ] as [(String, Duration)]
    )
    func `Every written form of a duration is read exactly`(_ text: String, _ duration: Duration) {
        #expect(Duration(written: text) == duration)
        #expect(Duration(written: duration.writtenText) == duration)
    }

    @Test(arguments: [
        "", " ", ".", "s", ".s", "1.2.3s", "1..s", "-1s", "+1s", "1S", "1e3s", "0x1s", "inf", "1us", "٣s", "1٣s",
        "1h30", "30 5", "30m1h", "1m1m", "1h,30m", "1h-30m", "1fortnight",
    ])
    func `A text in another form is no duration`(_ text: String) {
        #expect(WrittenDuration(text) == .malformed)
        #expect(Duration(written: text) == nil)
    }

    @Test(arguments: [
        "3651d", "36500d", "521w4d", "3650d1ms", "99999999999999999999s", "9223372036854775807", "9223372036854775808",
        "106751d",
    ])
    func `A duration of more than ten years is too long, and no malformed one`(_ text: String) {
        #expect(WrittenDuration(text) == .tooLong)
        #expect(Duration(written: text) == nil)
    }

    @Test func `A duration is written in the form in which it is read`() {
        #expect(Duration.seconds(5).writtenText == "5s")
        #expect(Duration.milliseconds(1_500).writtenText == "1500ms")
        #expect(Duration.nanoseconds(1_000_001).writtenText == "1.000001ms")
        #expect(Duration.zero.writtenText == "0s")
    }
}
