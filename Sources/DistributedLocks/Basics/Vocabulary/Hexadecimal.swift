// Converts between bytes and hexadecimal text.

extension String {
    /// Two lower-case digits for each byte.
    package init(hex bytes: some Sequence<UInt8>) {
        var digits: [UInt8] = []
        digits.reserveCapacity(bytes.underestimatedCount * 2)
        for byte in bytes { digits.append(hex: byte) }
        self.init(decoding: digits, as: UTF8.self)
    }
}

extension [UInt8] {
    /// Reads pairs of digits; `nil` for any other text.
    package init?(hex text: Substring) {
        self.init()
        var digits = text.utf8.makeIterator()
        while let first = digits.next() {
            guard let high = Character(Unicode.Scalar(first)).hexDigitValue, let second = digits.next(),
                let low = Character(Unicode.Scalar(second)).hexDigitValue
            else { return nil }
            append(UInt8(high << 4 | low))
        }
    }

    /// Appends the two digits of a byte, in ASCII.
    package mutating func append(hex byte: UInt8, uppercase: Bool = false) {
        let ten = uppercase ? UInt8(ascii: "A") : UInt8(ascii: "a")
        func digit(_ value: UInt8) -> UInt8 { value < 10 ? UInt8(ascii: "0") + value : ten + value - 10 }
        append(digit(byte >> 4))
        append(digit(byte & 15))
    }
}
