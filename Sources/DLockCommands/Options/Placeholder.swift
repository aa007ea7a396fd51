/// A variable or template in an argument that nothing has expanded.
enum Placeholder {
    /// Whether a text has what a shell, Kubernetes, `date` or a template would replace: `$X`, `${X}`, `$(x)`, a command
    /// in backquotes, `{{ x }}`, `%F`.
    static func occurs(in text: String) -> Bool {
        text.indices.contains { index in
            let rest = text[index...].dropFirst()
            guard let next = rest.first else { return false }
            return switch text[index] {
            case "$": next.isLetter || "_({".contains(next)
            case "`": rest.contains("`")
            case "{": next == "{"
            case "%": next.isLetter && rest.prefix(2).count(where: \.isHexDigit) < 2
            default: false
            }
        }
    }
}
