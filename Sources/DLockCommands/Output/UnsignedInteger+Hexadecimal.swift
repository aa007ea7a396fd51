extension UnsignedInteger {
    /// The value in hexadecimal, padded with zeros to at least `digits` digits.
    func hexadecimal(digits: Int) -> String {
        let text = String(self, radix: 16)
        return String(repeating: "0", count: Swift.max(0, digits - text.count)) + text
    }
}
