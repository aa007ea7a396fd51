extension String {
    /// The lines of a server's report that have a name, a sign and a value; without the blanks before the value.
    package func fields(separatedBy sign: Character) -> [String: String] {
        split(whereSeparator: \.isNewline).reduce(into: [:]) { fields, line in
            guard let end = line.firstIndex(of: sign) else { return }
            fields[String(line[..<end])] = String(line[end...].dropFirst().drop { $0 == " " })
        }
    }
}
