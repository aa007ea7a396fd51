package import DistributedLocks

/// An option in the URL of a server: how it is read, checked and written, beside its description.
///
/// Each kind of server has one table of its options: URLs, messages, help and documentation are made from the table.
package struct URLOption<Configuration: ServerConfiguration>: Sendable {
    /// The description of the option.
    package let option: StoreOption
    /// Applies the value of the option; ``check`` comes after all options have been read.
    let read: @Sendable (String, inout Configuration) throws(LockError) -> Void
    /// Checks a configuration, whether it comes from a URL or from code.
    let check: @Sendable (Configuration) throws(LockError) -> Void
    /// The value for a URL; `nil` if it is the usual one.
    let written: @Sendable (Configuration) -> String?

    /// An option that is read and written in a way of its own.
    package init(
        _ option: StoreOption,
        read: @escaping @Sendable (String, inout Configuration) throws(LockError) -> Void,
        check: @escaping @Sendable (Configuration) throws(LockError) -> Void = { _ in },
        written: @escaping @Sendable (Configuration) -> String?
    ) {
        self.option = option
        self.read = read
        self.check = check
        self.written = written
    }
}

extension URLOption {
    /// The option for the timeout of requests.
    package static var timeout: URLOption {
        timeout("timeout", \.requestTimeout, explicit: \.request, "the request timeout: a later reply counts as lost")
    }

    /// An option for one of the ``ExplicitTimeouts``. Once set, it is written even with the usual value, since it then
    /// also limits a slow DNS lookup.
    package static func timeout(
        _ name: String,
        _ path: any WritableKeyPath<Configuration, Duration> & Sendable,
        explicit: any KeyPath<ExplicitTimeouts, Duration?> & Sendable,
        _ meaning: String
    ) -> URLOption {
        let plain = duration(name, path, meaning)
        return URLOption(plain.option, read: plain.read, check: plain.check) {
            plain.written($0) ?? $0.explicitTimeouts[keyPath: explicit]?.writtenText
        }
    }

    /// The option for the wait for the first connection.
    package static var connectWait: URLOption {
        duration(
            "connect-wait",
            \.connectWait,
            "how long a request without a timeout waits for the first connection"
        )
    }

    /// An option that is a duration. Servers measure their own timeouts in milliseconds.
    package static func duration(
        _ name: String,
        _ path: any WritableKeyPath<Configuration, Duration> & Sendable,
        in range: ClosedRange<Duration> = .milliseconds(1)...(.seconds(86_400)),
        _ meaning: String
    ) -> URLOption {
        let usual = Configuration.usual[keyPath: path]
        let option = StoreOption(
            name: name,
            takes: "a duration from \(range.lowerBound.unitText) to \(range.upperBound.unitText)",
            example: usual.writtenText,
            usual: usual.writtenText,
            meaning: meaning
        )
        return value(option, path, isValid: range.contains, parse: { Duration(written: $0) }, write: \.writtenText)
    }

    /// An option that is a number.
    package static func number(
        _ name: String,
        _ path: any WritableKeyPath<Configuration, Int> & Sendable,
        _ range: ClosedRange<Int>,
        example: Int,
        _ meaning: String
    ) -> URLOption {
        let usual = Configuration.usual[keyPath: path]
        let option = StoreOption(
            name: name,
            takes: "a number from \(range.lowerBound) to \(range.upperBound)",
            example: "\(example)",
            usual: "\(usual)",
            meaning: meaning
        )
        return value(option, path, isValid: range.contains, parse: { decimal($0[...]) }, write: \.description)
    }

    /// An option that is one of a few words.
    package static func choice<Choice: RawRepresentable<String> & CaseIterable & Equatable & Sendable>(
        _ name: String,
        _ path: any WritableKeyPath<Configuration, Choice> & Sendable,
        _ meaning: String
    ) -> URLOption {
        let words = Choice.allCases.map(\.rawValue)
        let usual = Configuration.usual[keyPath: path].rawValue
        let list = words.dropLast().joined(separator: ", ") + " or \(words.last ?? "")"
        let option = StoreOption(name: name, takes: list, example: usual, usual: usual, meaning: meaning)
        return value(option, path, isValid: { _ in true }, parse: { Choice(rawValue: $0) }, write: \.rawValue)
    }

    /// An option that is a text.
    package static func text(
        _ name: String,
        _ path: any WritableKeyPath<Configuration, String> & Sendable,
        takes: String,
        example: String,
        isValid: @escaping @Sendable (String) -> Bool,
        _ meaning: String
    ) -> URLOption {
        let usual = Configuration.usual[keyPath: path]
        let option = StoreOption(
            name: name,
            takes: takes,
            example: example,
            usual: usual.isEmpty ? nil : usual,
            meaning: meaning
        )
        return value(option, path, isValid: isValid, parse: { $0 }, write: { $0 })
    }

    private static func value<Value: Equatable & Sendable>(
        _ option: StoreOption,
        _ path: any WritableKeyPath<Configuration, Value> & Sendable,
        isValid: @escaping @Sendable (Value) -> Bool,
        parse: @escaping @Sendable (String) -> Value?,
        write: @escaping @Sendable (Value) -> String
    ) -> URLOption {
        let usual = Configuration.usual[keyPath: path]
        return URLOption(option) { (text, configuration) throws(LockError) in
            guard let value = parse(text) else { throw option.invalidValue }
            configuration[keyPath: path] = value
        } check: { (configuration) throws(LockError) in
            guard isValid(configuration[keyPath: path]) else { throw option.invalidValue }
        } written: { configuration in
            let value = configuration[keyPath: path]
            return value == usual ? nil : write(value)
        }
    }
}

extension Duration {
    /// In the largest unit that goes into it: `1ms`, `5s`, `1h`, `1d`.
    package var unitText: String {
        let units = [("d", Duration.seconds(86_400)), ("h", .seconds(3_600)), ("m", .seconds(60))]
        for (unit, length) in units where self >= length {
            let count = components.seconds / length.components.seconds
            if length * count == self { return "\(count)\(unit)" }
        }
        return writtenText
    }
}
