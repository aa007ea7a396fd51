// Converts between bytes and hexadecimal text. Lock names and other bytes from users travel in this form, so that they
// need no escaping, and do not depend on the database's encoding.

extension String {
    /// Two lower-case digits for each byte.
    init(hex bytes: some Sequence<UInt8>) {
        func digit(_ value: UInt8) -> UInt8 { value + (value < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10) }
        var digits: [UInt8] = []
        digits.reserveCapacity(bytes.underestimatedCount * 2)
        for byte in bytes {
            digits.append(digit(byte >> 4))
            digits.append(digit(byte & 15))
        }
        self.init(decoding: digits, as: UTF8.self)
    }
}

extension [UInt8] {
    /// Reads pairs of digits; `nil` for any other text.
    init?(hex text: Substring) {
        self.init()
        var digits = text.utf8.makeIterator()
        while let first = digits.next() {
            guard let high = Character(Unicode.Scalar(first)).hexDigitValue, let second = digits.next(),
                let low = Character(Unicode.Scalar(second)).hexDigitValue
            else { return nil }
            append(UInt8(high << 4 | low))
        }
    }
}
