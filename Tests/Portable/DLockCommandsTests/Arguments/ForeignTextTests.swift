import DistributedLocksTesting
import Testing

@testable import DLockCommands

@Suite struct ForeignTextTests {
    @Test(arguments: ["", "plain", "ümlaut 🎉", "\u{10FFFF}", "a\u{10FFFF}\u{1FF}b", "e\u{301}"])
    func `Text without a mark is itself, and comes back in any case`(_ text: String) {
        let encoded = ForeignText.encode(Array(text.utf8))
        #expect(ForeignText.decode(encoded) == Array(text.utf8))
        if !text.unicodeScalars.contains("\u{10FFFF}") { #expect(encoded == text) }
    }

    @Test(arguments: 0..<8)
    func `Any bytes come back, and different ones have different texts`(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        // By their bytes: `String` takes texts for equal that are equivalent in Unicode, such as ÿ and y with a
        // diaeresis.
        var texts: [[UInt8]: [UInt8]] = [:]
        for _ in 0..<1_000 {
            let bytes = (0..<Int.random(in: 0...6, using: &generator)).map { _ -> UInt8 in
                // Often the parts of longer characters, and those of the mark.
                Bool.random(using: &generator)
                    ? [0xF4, 0x8F, 0xBF, 0xC3, 0xA9, 0xFF, 0x61].randomElement(using: &generator) ?? 0
                    : UInt8.random(in: 0...255, using: &generator)
            }
            let text = ForeignText.encode(bytes)
            #expect(ForeignText.decode(text) == bytes)
            let known = texts.updateValue(bytes, forKey: Array(text.utf8))
            #expect(known == nil || known == bytes)
        }
    }

    @Test func `Texts that look alike stay different`() {
        let (one, two) = (Array("\u{FF}".utf8), Array("y\u{308}".utf8))
        #expect(ForeignText.decode(ForeignText.encode(one)) == one)
        #expect(ForeignText.decode(ForeignText.encode(two)) == two)
    }
}
