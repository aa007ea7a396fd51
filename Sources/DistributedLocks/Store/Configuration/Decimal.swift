/// A number of up to ten digits, and nothing else.
package func decimal(_ text: Substring) -> Int? {
    let isNumber = (1...10).contains(text.utf8.count) && text.utf8.allSatisfy { (0x30...0x39).contains($0) }
    return isNumber ? Int(text) : nil
}
