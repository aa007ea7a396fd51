/// In JSON: `{"name": "gpu", "holders": […], "waiters": […]}`. A name that is not UTF-8 also has `nameBytes`.
/// The keys differ from those of `dlock status --json`.
extension LockStatus: Codable {
    private struct Fields: Codable {
        let name: String
        let nameBytes: [UInt8]?
        let holders: [Participant]
        let waiters: [Participant]
        let server: String?
    }

    /// Decodes a status.
    ///
    /// - Throws: `DecodingError`, also for a name that no lock can have.
    public init(from decoder: any Decoder) throws {
        let fields = try Fields(from: decoder)
        guard let name = try? LockName(bytes: fields.nameBytes ?? Array(fields.name.utf8)) else {
            throw decoder.corrupted("the name of a lock has 1 to \(LockName.maximumLength) bytes")
        }
        self.init(name: name, holders: fields.holders, waiters: fields.waiters)
        server = fields.server
    }

    /// Encodes the status.
    public func encode(to encoder: any Encoder) throws {
        let bytes = name.isText ? nil : name.bytes
        try Fields(name: name.text, nameBytes: bytes, holders: holders, waiters: waiters, server: server)
            .encode(to: encoder)
    }
}

/// The keys are `host`, `processID`, `label`, `waitingSince` and `heldSince` (microseconds since 1970), `mode`,
/// `permits`, `owner`, `token`, `remainingNanoseconds`, `resource`, `wantedCount`, `wantedResources`, `user`,
/// `sequence`, `guardedBy` and `goesNext`. Unknown values are left out.
extension LockStatus.Participant: Codable {
    private struct Fields: Codable {
        let host: String?
        let processID: Int32?
        let label: String?
        let waitingSince: Int64?
        let heldSince: Int64?
        let mode: String
        let permits: Int?
        let owner: String?
        let token: FencingToken?
        let remainingNanoseconds: Int64?
        let resource: String?
        let wantedCount: Int?
        let wantedResources: [String]?
        let user: String?
        let sequence: UInt64?
        let guardedBy: Int32?
        let goesNext: Bool?
    }

    /// Decodes a holder or waiter.
    ///
    /// - Throws: `DecodingError`, also for a mode or an owner that is not valid.
    public init(from decoder: any Decoder) throws {
        let fields = try Fields(from: decoder)
        switch (LockMode.Kind(rawValue: fields.mode), fields.permits) {
        case (.exclusive, nil): mode = .exclusive
        case (.shared, nil): mode = .shared
        case (.permit, let limit?) where limit > 0: mode = .permit(of: limit)
        default: throw decoder.corrupted("the mode is exclusive, shared, or permit with a positive number of permits")
        }
        owner = fields.owner.flatMap { OwnerID($0) }
        guard owner != nil || fields.owner == nil else { throw decoder.corrupted("an owner has 32 hexadecimal digits") }
        holder = Holder(
            host: fields.host,
            processID: fields.processID,
            label: fields.label,
            waitingSince: fields.waitingSince.map(UnixTime.init(microseconds:)),
            heldSince: fields.heldSince.map(UnixTime.init(microseconds:))
        )
        (holder.user, holder.sequence, holder.guardedBy) = (fields.user, fields.sequence, fields.guardedBy)
        holder.goesNext = fields.goesNext ?? false
        (wantedCount, wantedResources) = (fields.wantedCount, fields.wantedResources)
        (token, resource) = (fields.token, fields.resource)
        remaining = fields.remainingNanoseconds.map { .nanoseconds($0) }
    }

    /// Encodes the holder or waiter.
    public func encode(to encoder: any Encoder) throws {
        let permits: Int? = if case .permit(let limit) = mode { limit } else { nil }
        try Fields(
            host: holder.host,
            processID: holder.processID,
            label: holder.label,
            waitingSince: holder.waitingSince?.microseconds,
            heldSince: holder.heldSince?.microseconds,
            mode: mode.kind.rawValue,
            permits: permits,
            owner: owner?.description,
            token: token,
            remainingNanoseconds: remaining.map { Int64(clamping: $0.attoseconds / 1_000_000_000) },
            resource: resource,
            wantedCount: wantedCount,
            wantedResources: wantedResources,
            user: holder.user,
            sequence: holder.sequence,
            guardedBy: holder.guardedBy,
            goesNext: holder.goesNext ? true : nil
        ).encode(to: encoder)
    }
}

extension Decoder {
    func corrupted(_ reason: String) -> DecodingError {
        .dataCorrupted(DecodingError.Context(codingPath: codingPath, debugDescription: reason))
    }
}
