extension Holder {
    /// Since when it has held the name, or has waited for it.
    ///
    /// A new value takes the place of both times.
    @available(*, deprecated, message: "use heldSince for a holder, waitingSince for a waiter")
    public var since: UnixTime? {
        get { heldSince ?? waitingSince }
        set { (waitingSince, heldSince) = (newValue, nil) }
    }

    /// Describes a holder that has held the name, or has waited for it, since one time.
    @available(*, deprecated, renamed: "init(host:processID:label:waitingSince:heldSince:)")
    public init(host: String? = nil, processID: Int32? = nil, label: String? = nil, since: UnixTime?) {
        self.init(host: host, processID: processID, label: label, waitingSince: since)
    }
}
