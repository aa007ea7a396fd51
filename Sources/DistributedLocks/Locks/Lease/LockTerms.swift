/// What does not change from one lease of a lock to the next. All locks of a service without options share one object.
final class LockTerms: Sendable {
    let options: LockOptions
    let ttl: Duration
    /// The holder, with the label of the options.
    let identity: Requester.Identity
    let pace: RenewalPace

    init(_ options: LockOptions, _ configuration: LockConfiguration, _ capabilities: StoreCapabilities) {
        var holder = configuration.holder.storingHoldMark(limit: capabilities.maximumLabelLength)
        if let label = options.label { holder.label = label }
        holder.goesNext = options.goesNext
        if options.goesNext { holder.label = NextLabel.text(holder.label, limit: capabilities.maximumLabelLength) }
        self.options = options
        ttl = options.ttl ?? configuration.ttl
        identity = Requester.Identity(holder)
        pace = RenewalPace(ttl: capabilities.lifetime.renewed(capabilities.reliance(on: ttl)))
    }
}
