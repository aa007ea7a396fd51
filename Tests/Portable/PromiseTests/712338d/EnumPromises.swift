import DistributedLocks
import DistributedLocksTesting
import HistoryChecking
import RedisLocks
import ZooKeeperLocks

// A switch over all cases that each public enum had at 712338d. They are compiled and not run: a new case ends that with an error.

func all(_ value: Acquisition) {
    switch value {
    case .granted, .unavailable: break
    }
}

func all(_ value: ClaimRemoval) {
    switch value {
    case .notFound, .removed: break
    }
}

func all(_ value: Contention.CallerHold) {
    switch value {
    case .notReentrant, .otherMode, .unscoped, .upgrade: break
    }
}

func all(_ value: Grant.Validity) {
    switch value {
    case .unlimited, .until: break
    }
}

func all(_ value: HolderCondition) {
    switch value {
    case .any, .owner, .token: break
    }
}

func all(_ value: Lease.ReleaseResult) {
    switch value {
    case .alreadyLost, .deferred, .pending, .released: break
    }
}

func all(_ value: LeaseState) {
    switch value {
    case .held, .lost, .released, .unconfirmed: break
    }
}

func all(_ value: LockMode) {
    switch value {
    case .exclusive, .permit, .shared: break
    }
}

func all(_ value: LockMode.Kind) {
    switch value {
    case .exclusive, .permit, .shared: break
    }
}

func all(_ value: ModeChange) {
    switch value {
    case .changed, .notHeld, .refused: break
    }
}

func all(_ value: OnceGuarantee) {
    switch value {
    case .atLeastOnce, .atMostOnce: break
    }
}

func all(_ value: OnceResult<Int>) {
    switch value {
    case .alreadyDone, .busy, .ran: break
    }
}

func all(_ value: OnceSlot) {
    switch value {
    case .named, .period: break
    }
}

func all(_ value: Renewal) {
    switch value {
    case .confirmed, .refused, .unknown: break
    }
}

func all(_ value: ServerTLS.Verification) {
    switch value {
    case .disabledForTestsOnly, .full: break
    }
}

func all(_ value: StoreCapabilities.Lifetime) {
    switch value {
    case .expiring, .process, .session: break
    }
}

func all(_ value: StoreCapabilities.Ordering) {
    switch value {
    case .fifo, .unordered: break
    }
}

func all(_ value: WaitLimit) {
    switch value {
    case .none, .unlimited, .until: break
    }
}

func all(_ value: ConformanceOutcome) {
    switch value {
    case .passed, .skipped: break
    }
}

func all(_ value: Fault) {
    switch value {
    case .delayedReply, .delayedRequest, .lostReply, .lostRequest, .refusal, .stalledReply, .stalledRequest: break
    }
}

func all(_ value: FaultyStore.Operation) {
    switch value {
    case .acquire, .changeMode, .forceRelease, .list, .note, .release, .releaseLater, .renew, .status, .writeNote:
        break
    }
}

func all(_ value: SimulatedCut.Moment) {
    switch value {
    case .afterReply, .beforeDelivery, .beforeReply: break
    }
}

func all(_ value: LockEvent.Kind) {
    switch value {
    case .asked, .cancelling, .denied, .died, .downgrading, .expired, .faultsEnded, .granted, .lost, .orderLost,
        .queued, .released, .releasing, .remains, .revoked, .upgraded:
        break
    }
}

func all(_ value: LockEvent.Wait) {
    switch value {
    case .limited, .none, .unlimited: break
    }
}

func all(_ value: LockViolation.Promise) {
    switch value {
    case .answers, .exclusion, .liveness, .loss, .order, .remains, .tokens: break
    }
}

func all(_ value: RedisAddress) {
    switch value {
    case .host, .unixSocket: break
    }
}

func all(_ value: ZooKeeperAccess) {
    switch value {
    case .creator, .open: break
    }
}

func all(_ value: ZooKeeperPathMapping) {
    switch value {
    case .escaped, .nested: break
    }
}

func all(_ value: ZooKeeperRecipe) {
    switch value {
    case .both, .curator, .curatorLatch, .curatorReadWrite, .kazoo, .kazooSemaphore: break
    }
}
