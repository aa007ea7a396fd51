package import Logging

extension Logger {
    /// The same logger, with ``printable(_:limit:)`` applied to the message and the metadata of each event.
    package var escaping: Logger { escaping(on: nil) }

    /// The logger of a service or a store: it is ``escaping``, and never blocks its caller.
    ///
    /// With an injected clock the handler is called at once, so that tests and simulations are repeatable.
    package func forLibrary(clock: LeaseClock) -> Logger {
        escaping(on: clock.isContinuous ? .shared : nil)
    }

    func escaping(on thread: LogThread?) -> Logger {
        let base = (handler as? LibraryLogHandler)?.base ?? handler
        var logger = self
        logger.handler = LibraryLogHandler(base: base, thread: thread)
        return logger
    }
}

private struct LibraryLogHandler: LogHandler {
    var base: any LogHandler
    /// Where `base` is called; `nil` for the caller's thread.
    let thread: LogThread?

    var logLevel: Logger.Level {
        get { base.logLevel }
        set { base.logLevel = newValue }
    }

    var metadata: Logger.Metadata {
        get { base.metadata }
        set { base.metadata = newValue }
    }

    var metadataProvider: Logger.MetadataProvider? {
        get { base.metadataProvider }
        set { base.metadataProvider = newValue }
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { base[metadataKey: key] }
        set { base[metadataKey: key] = newValue }
    }

    func log(event: LogEvent) {
        var event = event
        event.message = "\(printable(event.message.description))"
        event.metadata = event.metadata?.mapValues { .string(printable($0.description)) }
        guard let thread else { return base.log(event: event) }
        // A provider may read state that changes before the other thread runs. But a multiplexer offers only the merged
        // providers of its handlers, whose values must not reach each other, so those handlers call their own.
        if !(base is MultiplexLogHandler), let provided = base.metadataProvider?.get(), !provided.isEmpty {
            event.metadata = provided.merging(event.metadata ?? [:]) { _, explicit in explicit }
        }
        thread.log(event, to: base)
    }
}
