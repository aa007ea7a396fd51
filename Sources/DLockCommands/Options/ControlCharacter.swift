import DistributedLocks

/// A control character at an end of a name, slot or folder on the command line. It is nearly always the line end of a
/// file, and `deploy` and `deploy` with a line end are two locks.
enum ControlCharacter {
    /// The message for such a text, which is `called` a name, slot or folder; `nil` for any other.
    static func mistake(in text: String, called noun: String) -> String? {
        let ends = [text.unicodeScalars.last, text.unicodeScalars.first].compactMap(\.self)
        guard let control = ends.first(where: { $0.properties.generalCategory == .control }),
            let sign = String(control).unseenSign
        else { return nil }
        return "the \(noun) \(text.debugDescription) begins or ends with \(sign); remove it"
    }
}
