/// How far a server is with what its primary has written.
struct FakeReplication {
    /// When a replica carries out what its primary has done.
    enum Lag: Equatable {
        /// At once.
        case none
        /// When the lag changes.
        case held
        /// So many nanoseconds later.
        case delay(Int64)
    }

    var lag = Lag.none
    /// How much the server has written, or carried out.
    var offset = 0
    /// What is on its way to the server.
    var pending: [FakeBatch] = []
}

extension FakeRedis {
    /// The servers that follow another one.
    func replicas(of instance: FakeInstance) -> [FakeInstance] { instances.filter { $0.primary == instance.index } }

    /// How much a server has written, or carried out.
    func offset(of instance: FakeInstance) -> Int { replication[instance.index].offset }

    /// How many replicas have carried out what was written up to an offset.
    func confirmations(of offset: Int, _ primary: FakeInstance) -> Int64 {
        Int64(
            replicas(of: primary).count {
                options.confirmsFalsely || $0.isRunning && !$0.isStalled && replication[$0.index].offset >= offset
            }
        )
    }

    /// Sends what a command has changed to the replicas.
    ///
    /// - Returns: The offset after it.
    func replicate(_ changes: [FakeKeyspace.Change], from primary: FakeInstance) -> Int {
        replication[primary.index].offset += 1
        for replica in replicas(of: primary) where replica.isRunning {
            replication[replica.index].pending.append(FakeBatch(changes: changes, time: now))
        }
        applyBatches()
        return replication[primary.index].offset
    }

    /// Changes the lag of a replica.
    func setLag(_ server: Int, _ lag: FakeReplication.Lag) {
        replication[server].lag = lag
        applyBatches()
        for instance in instances { instance.endWaits() }
    }

    /// When a replica has something to carry out.
    func nextBatch(of instance: FakeInstance) -> Int64? {
        guard instance.primary != nil, let first = replication[instance.index].pending.first else { return nil }
        switch replication[instance.index].lag {
        case .none: return now
        case .held: return nil
        case .delay(let delay): return first.time + delay
        }
    }

    /// Replicas carry out what they have to by now.
    func applyBatches() {
        for instance in instances where instance.isRunning && !instance.isStalled {
            while let due = nextBatch(of: instance), due <= now {
                let batch = replication[instance.index].pending.removeFirst()
                for change in batch.changes { instance.keyspace.apply(change) }
                replication[instance.index].offset += 1
            }
        }
    }

    // MARK: Failover

    /// A replica becomes a primary with what it has; what is on its way to it is lost.
    func promote(_ server: Int) {
        let instance = instances[server]
        guard instance.primary != nil else { return }
        instance.primary = nil
        instance.history.former = instance.history.current
        instance.history.current = makeHistory()
        replication[server].pending = []
        instance.setClock()
        heads[group(of: instance)] = server
        promotions += 1
        onPromotion?(instance)
    }

    /// A server becomes a replica of another one, whose data it takes in the place of its own.
    func follow(_ server: Int, _ primary: Int) {
        guard server != primary else { return }
        let instance = instances[server]
        instance.primary = primary
        instance.history = instances[primary].history
        instance.invalidateAll()
        synchronize(instance, with: instances[primary])
    }

    private func synchronize(_ instance: FakeInstance, with primary: FakeInstance) {
        instance.changes += 1
        instance.keyspace.replaceAll(with: primary.keyspace)
        replication[instance.index].pending = []
        replication[instance.index].offset = replication[primary.index].offset
        instance.setClock()
    }

    // MARK: Life

    /// Ends a server process, and with it all its connections.
    func stop(_ server: Int) {
        let instance = instances[server]
        for (_, connection) in instance.connections.sorted(by: { $0.key < $1.key }) { instance.close(connection) }
        instance.isRunning = false
        instance.isStalled = false
        replication[server].pending = []
    }

    /// Starts a server process again. A primary that does not keep its data loads the snapshot, if there is one.
    func start(_ server: Int, keepingData: Bool, snapshot: FakeKeyspace? = nil) {
        let instance = instances[server]
        guard !instance.isRunning else { return }
        instance.isRunning = true
        instance.startTime = instance.wallMicroseconds / 1_000_000
        instance.startCount += 1
        (instance.evictedKeys, instance.hasFlushed) = (0, false)
        instance.forgetScripts()
        instance.tracking.clear()
        if let primary = instance.primary {
            synchronize(instance, with: instances[primary])
        } else if !keepingData {
            instance.changes += 1
            instance.keyspace.replaceAll(with: snapshot)
            instance.history = FakeReplicationHistory(current: makeHistory())
            for replica in replicas(of: instance) {
                replica.history = instance.history
                synchronize(replica, with: instance)
            }
        }
    }

    /// A server does nothing for a while, or goes on.
    func stall(_ server: Int, _ isStalled: Bool) {
        let instance = instances[server]
        instance.isStalled = isStalled
        guard !isStalled, instance.isRunning else { return }
        instance.dropExpired()
        for (_, connection) in instance.connections.sorted(by: { $0.key < $1.key }) { instance.process(connection) }
        applyBatches()
        for instance in instances { instance.endWaits() }
    }
}
