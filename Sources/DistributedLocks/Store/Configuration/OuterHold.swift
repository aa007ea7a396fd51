/// A lock that is held around this process, by the program that has started it.
package struct OuterHold: Hashable, Sendable {
    package let name: LockName
    package let owner: OwnerID

    package init(name: LockName, owner: OwnerID) {
        (self.name, self.owner) = (name, owner)
    }

    /// The variable in which `dlock` lists its locks for its command, as words of the form `OWNER:NAME:STORE`.
    package static let variable = "DLOCK_HELD"

    /// The locks of the enclosing `dlock` processes, in all stores.
    static let inherited = list(processVariable(variable) ?? "")

    /// Reads the value of ``variable``. The store does not matter, since no two claims have the same owner.
    static func list(_ text: String) -> [OuterHold] {
        text.split(separator: " ").compactMap { word in
            let parts = word.split(separator: ":")
            guard parts.count == 3, let owner = OwnerID(parts[0]) else { return nil }
            guard let name = PercentCoding.decode(parts[1]).flatMap({ try? LockName($0) }) else { return nil }
            return OuterHold(name: name, owner: owner)
        }
    }
}
