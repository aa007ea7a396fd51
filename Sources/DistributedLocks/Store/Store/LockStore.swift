/// The interface between the core and a backend that stores the locks.
///
/// A store grants claims, renews them in batches, and releases them. The core builds on this everything that users see:
/// leases, renewal, loss, deadlines and scoped bodies. The conformance suite of `DistributedLocksTesting` checks every
/// promise below.
///
/// A store never calls into the core, and the core never knows a store by name.
///
/// This protocol and ``StoreCapabilities`` do not grow. The stores of this package have further abilities, called
/// *facets*, such as a release without a task. Facets are internal: a store in another package cannot adopt them, and
/// needs none to be correct. `FaultyStore` forwards them to the store that it wraps; a wrapper of your own cannot.
public protocol LockStore: Sendable {
    /// The location of the locks, for messages and metrics, such as `redis://db1:6379`. It never contains a secret.
    var label: String { get }

    /// The clock on which the store measures deadlines; the core uses the same.
    var clock: LeaseClock { get }

    /// The features of the store.
    var capabilities: StoreCapabilities { get }

    /// Runs the background work of the core for this store (releases and renewals). Callers may run their tasks there,
    /// too, to save thread switches. `nil` for the default executor.
    ///
    /// Tasks there must not block.
    var executor: (any TaskExecutor)? { get }

    /// Acquires the claim, or waits for it until the request's wait limit.
    ///
    /// - Waits without polling, in the order of ``StoreCapabilities/ordering``.
    /// - Ends at once with `CancellationError` when the task is cancelled. After a cancellation or any other error, the
    ///   core removes the claim: it calls ``release(_:)`` until it succeeds (or, where leases expire, two leases have
    ///   passed).
    /// - An attempt with ``WaitLimit/none`` acquires the claim only if no other request waits for the name, unless the
    ///   store is ``StoreCapabilities/Ordering/unordered``.
    ///
    /// - Throws: ``LockError`` (unreachable, denied, …) or `CancellationError`; `timedOut` if the wait has expired and
    ///   the claim may still be in the store.
    func acquire(_ request: LockRequest) async throws -> Acquisition

    /// Extends leases that expire, all of them in one exchange where the protocol allows it.
    ///
    /// Compares the owner, and never brings a lost claim back.
    ///
    /// - Returns: One answer for each request, in the same order.
    func renew(_ requests: [RenewalRequest]) async -> [Renewal]

    /// Releases a claim that is held, or withdraws one that is queued, and hands the name to the next waiters.
    ///
    /// Idempotent, and compares the owner: it is called for claims that may never have reached the store. Once it has
    /// returned, the store does not hold the claim and will not accept a late copy of its request.
    ///
    /// - Throws: ``LockError`` when the outcome is not known; the core retries.
    func release(_ claim: LockClaim) async throws -> ClaimRemoval

    /// A deferred release: the store frees the name of a held claim after `delay`, even if this process and the store
    /// object end before that. Until then the name stays locked.
    ///
    /// Idempotent, and compares the owner. The core no longer renews the claim, and its end is no loss. Only called if
    /// the store has ``StoreCapabilities/releasesLater``.
    ///
    /// - Returns: ``ClaimRemoval/notFound`` if the claim is not held; then the name is not kept.
    /// - Throws: ``LockError`` when the outcome is not known; the core retries, with the rest of the delay.
    func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval

    /// Detaches a held claim, which then expires after its time to live: this object no longer watches it, and does not
    /// release it when it closes. Only called if the store has ``StoreCapabilities/detachesLeases``.
    ///
    /// Every store object can still renew and release the claim.
    func detach(_ claim: LockClaim)

    /// Attaches a claim that this or another store object has detached: it is renewed, and watched like an acquired
    /// one. Only called if the store has ``StoreCapabilities/detachesLeases``.
    ///
    /// A claim may be attached several times at once, and is then detached as often. If a store does not count that,
    /// only renewals find a loss after the first detach.
    ///
    /// - Parameters:
    ///   - request: The claim, and its lease from now on.
    ///   - token: The fencing token of the claim.
    /// - Returns: The grant; `nil` if the claim is no longer held.
    /// - Throws: ``LockError`` when that is not known; the core may retry.
    func attach(_ request: RenewalRequest, token: FencingToken) async throws -> Grant?

    /// Changes the mode of a held claim. The name is never free meanwhile.
    ///
    /// - From ``LockMode/exclusive`` to ``LockMode/shared``: always. The fencing token stays the same, and waiters that
    ///   can join are granted the name in the same step.
    /// - From ``LockMode/shared`` to ``LockMode/exclusive``: only if no other claim holds the name or waits for it,
    ///   with a new token.
    ///
    /// Idempotent: after an error the claim may be held in either mode, and the core requests the shared one until the
    /// store answers. From this request on the claim is renewed and released in either mode. Only called if the store
    /// has ``StoreCapabilities/changesModes``.
    ///
    /// - Parameters:
    ///   - claim: The claim, in its last mode that the core knows.
    ///   - mode: The new mode, shared or exclusive.
    /// - Returns: The outcome.
    /// - Throws: ``LockError`` or `CancellationError`. ``LockError/unsupported(store:feature:)`` if a further attempt
    ///   cannot succeed.
    func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange

    /// The holders and waiters of `name`.
    func status(of name: LockName) async throws -> LockStatus

    /// The holders and waiters of `name`, and a signal for the next change of its holders.
    ///
    /// Only called if the store has ``StoreCapabilities/signalsChanges``.
    ///
    /// - Parameters:
    ///   - name: The name.
    ///   - signal: Raised once when the holders may have changed since the answer, or when the store can no longer
    ///     notice it. Keep a weak reference: its reader owns it.
    /// - Returns: The holders and waiters.
    /// - Throws: As ``status(of:)``.
    func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus

    /// All names that are held or waited for, in byte order.
    func list() async throws -> [LockStatus]

    /// Forces the release of `name` by the holders that `condition` matches, and hands it to the next waiters.
    ///
    /// The check of the condition and the release are atomic.
    ///
    /// - Returns: The holders that lost the name; empty if the name was free.
    /// - Throws: ``LockError/busy(_:_:)``, with the holders, if no holder matches the condition.
    func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder]

    /// The note that a holder has stored beside `name`, and the time of the store.
    ///
    /// Sees every note whose ``writeNote(_:under:keptFor:)`` has returned, also those of other clients. Only called if
    /// the store has ``StoreCapabilities/keepsNotes``.
    ///
    /// - Throws: ``LockError`` or `CancellationError`.
    func note(of name: LockName) async throws -> LockNote

    /// Replaces the note beside the name of a claim, if the claim holds the name exclusively. The step that writes the
    /// note also checks the claim.
    ///
    /// Idempotent. Only called if the store has ``StoreCapabilities/keepsNotes``.
    ///
    /// - Parameters:
    ///   - bytes: The note, at most ``LockNote/maximumLength`` bytes; none removes it.
    ///   - claim: The claim, which this store has granted.
    ///   - time: How long the store must keep the note; it may keep it longer.
    /// - Returns: Whether the claim was held, and the note is written.
    /// - Throws: ``LockError``, after which the note may be written or not, or `CancellationError`.
    func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool

    /// Closes the store: waits end with ``LockError/closed(store:)``, and all claims are released, also those whose
    /// request is in flight.
    func close() async
}
