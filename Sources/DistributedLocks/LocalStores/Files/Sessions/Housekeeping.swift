/// The periodic work of a session's thread: it checks that the files are in their places, touches them before they look
/// old, and removes idle lock files.
struct Housekeeping {
    typealias Instant = ContinuousClock.Instant

    private let session: FileSession
    /// Reports removed files; `nil` until the session has held a name for a beat, and if the system has no such watch.
    private(set) var places: PlaceWatch?
    private var isBlind = false
    private var hasBegun = false
    private var isParked = false
    private var nextBeat: Instant
    private var nextTick: Instant
    private var nextTouch: Instant
    private var nextRetirement: Instant
    private var retirementMark: UInt64 = 0
    private var inspection: Inspection
    private var sweeper: Sweeper?

    /// A name is watched once it has been held for this long.
    static let beat = Duration.milliseconds(100)

    init(_ session: FileSession, at now: Instant) {
        self.session = session
        inspection = Inspection(session)
        nextBeat = now.advanced(by: Self.beat)
        nextTick = now.advanced(by: session.configuration.tickInterval)
        nextTouch = now.advanced(by: session.configuration.touchInterval)
        nextRetirement = now.advanced(by: session.configuration.retirementInterval)
    }

    /// The time of the next work.
    var next: Instant {
        var next = nextTouch
        if !isParked { next = min(next, nextBeat) }
        if isBlind, !session.registry.isEmpty { next = min(next, nextTick) }
        if !session.cache.isEmpty { next = min(next, nextRetirement) }
        return next
    }

    /// Does the work that is due.
    mutating func run(at now: Instant) {
        // A task has used the session since it was parked.
        if isParked, session.thread.isUsed {
            isParked = false
            nextBeat = now.advanced(by: Self.beat)
        }
        if !isParked, now >= nextBeat { beat(at: now) }
        if now >= nextTouch { touch(at: now) }
        if now >= nextRetirement { retire(at: now) }
        guard isBlind, now >= nextTick else { return }
        nextTick = now.advanced(by: session.configuration.tickInterval)
        if !inspection.run() { session.breakDown() }
    }

    private mutating func beat(at now: Instant) {
        nextBeat = now.advanced(by: Self.beat)
        if !hasBegun { begin() }
        let (started, ended) = session.registry.ageNames()
        for name in ended { places?.remove(name) }
        if !started.isEmpty { watchPlaces() }
        for name in started {
            if let isWatched = places?.add(name), !isWatched { giveUpWatching() }
            // The file may have been removed before it was watched.
            session.checkPlace(of: name)
        }
        if sweeper?.run() == false { sweeper = nil }
        isParked = session.thread.parks(ifSettled: session.registry.namesAreSettled && sweeper == nil)
    }

    private mutating func begin() {
        hasBegun = true
        if !session.isInPlace { session.breakDown() }
        sweeper = Sweeper(ifDue: session)
    }

    private mutating func watchPlaces() {
        guard places == nil, !isBlind else { return }
        places = PlaceWatch(session)
        isBlind = places == nil
        // The files may have been removed before they were watched.
        if !session.isInPlace { session.breakDown() }
    }

    /// The system allows no more watches: from now on the session checks its files at intervals.
    private mutating func giveUpWatching() {
        places = nil
        isBlind = true
    }

    /// The session ends.
    func end() {
        sweeper?.stop()
    }

    /// Handles the changes that the kernel has reported.
    mutating func checkPlaces() {
        guard let changes = places?.changes(), !changes.isEmpty else { return }
        var (isBroken, names) = (false, [LockName]())
        for change in changes {
            switch change {
            case .session: isBroken = true
            case .anything: (isBroken, names) = (true, session.registry.names)
            case .lock(let name):
                if session.registry.uses(name) { session.registry.suspect([name]) }
                names.append(name)
            case .attributes(let name): names.append(name)
            }
        }
        if isBroken, !session.isInPlace { return session.breakDown() }
        for name in names {
            let file = session.cache.watched(name)
            session.checkPlace(of: name, file)
            if let file, file.isRemoved { watchAnew(name) }
        }
    }

    /// The watched file of `name` has been removed; a new one may be held already.
    private mutating func watchAnew(_ name: LockName) {
        places?.remove(name)
        guard !session.registry.claims(on: name).held.isEmpty, let isWatched = places?.add(name) else { return }
        if !isWatched { giveUpWatching() }
    }

    /// A file system has been mounted or unmounted somewhere.
    func checkMounts() {
        if !session.isInPlace { session.breakDown() }
    }

    private mutating func touch(at now: Instant) {
        nextTouch = now.advanced(by: session.configuration.touchInterval)
        session.touch()
        // A session that only waits has no other look at its files.
        if !inspection.run() { session.breakDown() }
    }

    private mutating func retire(at now: Instant) {
        nextRetirement = now.advanced(by: session.configuration.retirementInterval)
        for file in session.cache.take(unusedSince: retirementMark) { session.retire(file) }
        retirementMark = session.cache.uses
    }
}

extension FileSession {
    /// Touches the files of this session. The file of a name that it only waits for is touched by the holder.
    func touch() {
        directory.touch()
        files.touch()
        for name in registry.keptNames {
            guard let file = cache[name] ?? (try? LockFile.open(name, in: directory, creating: false, makeRoom: {}))
            else {
                continue
            }
            // One of many holders is enough, and each touch wakes the readers of the status.
            let age = file.modified.flatMap(settings.wallClock.now.age(of:))
            if age.map({ $0 >= configuration.touchInterval / 2 }) ?? true { file.touch() }
        }
    }
}
