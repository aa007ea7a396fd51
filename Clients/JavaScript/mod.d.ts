/// <reference lib="esnext.disposable" />

/** A name is text, or any bytes. */
export type Name = string | Uint8Array;

/** One name, or several that are held together. */
export type Names = Name | readonly Name[];

export interface LockOptions {
    /** How long to wait. 0 does not wait. The default is no limit, as is `Infinity`. */
    timeoutMs?: number | undefined;
    /** The lease, which dlock renews; 30 s by default. Files have none, and ZooKeeper uses its session timeout. */
    ttlMs?: number | undefined;
    /**
     * Releases the lock after this time, even if the program hangs. The lock counts as lost a third of this time
     * earlier, or at most 5 s earlier: the work must end by then.
     */
    holdAtMostMs?: number | undefined;
    /** Holds the names as a reader. */
    shared?: boolean | undefined;
    /** Holds one of this many permits of each name. */
    permits?: number | undefined;
    /** The resources of the pool with this name. */
    oneOf?: readonly string[] | undefined;
    /** How many resources of the pool; 1 by default. */
    count?: number | undefined;
    /** Which free resources of the pool; the first by default. */
    pick?: "first" | "random" | undefined;
    /** What `dlock status` shows; the script's name by default. */
    label?: string | undefined;
    /** Cancels the wait, which then throws the signal's reason. It never ends a hold. */
    signal?: AbortSignal | null | undefined;
}

/** A held lock. Its functions work when destructured. */
export interface Lease extends AsyncDisposable {
    /** The first of `tokens`. */
    readonly token: bigint;
    /** The fencing tokens: one for each name, or for each resource of a pool. */
    readonly tokens: readonly bigint[];
    /** `token` without `DLOCK_TOKEN_OFFSET`, for a guarded write in the store itself. */
    readonly guardToken: bigint;
    /** The first of `resources`. */
    readonly resource: string | undefined;
    /** What a pool has granted. Empty for other locks. */
    readonly resources: readonly string[];
    /**
     * Aborts with a `LockLostError` when the lock is lost. Aborts with a `LockReleasedError`, before the release, when
     * a body throws and at the end of a leader's term. It does not abort at other releases.
     */
    readonly signal: AbortSignal;
    /** Throws `LockLostError` or `LockReleasedError` unless the lock is held. Needs no turn of the event loop. */
    readonly check: () => void;
    /** Releases the lock. Only the first call can throw: `LockLostError`, or `DlockError` if dlock does not answer. */
    readonly release: () => Promise<void>;
    /** After `release()`: true if the store has not confirmed it within 5 s. dlock keeps trying. */
    readonly releasePending?: boolean;
}

/** What all jobs may set. */
export interface OnceOptions extends Pick<LockOptions, "ttlMs" | "holdAtMostMs" | "label" | "signal"> {
    /** Whether a failed or interrupted run uses up its period (the default), or is retried by the next call. */
    guarantee?: "at_most_once" | "at_least_once" | undefined;
    /** How long to wait while others have the lock. The default is 0; `Infinity` is no limit. */
    timeoutMs?: number | undefined;
}

/** A job for each period of the calendar. Weeks begin on Monday. */
export interface CalendarOptions extends OnceOptions {
    each: "hour" | "day" | "week" | "month";
    /** A time zone such as `Europe/Berlin`. The default is UTC, not the machine's zone. */
    zone?: string | undefined;
    perMs?: undefined;
    start?: undefined;
    slot?: undefined;
}

/** A job for each period of a fixed length. */
export interface FixedPeriodOptions extends OnceOptions {
    perMs: number;
    /** When one of the periods begins; 1 January 1970 UTC by default. */
    start?: Date | undefined;
    each?: undefined;
    zone?: undefined;
    slot?: undefined;
}

export type PeriodOptions = CalendarOptions | FixedPeriodOptions;

/** A job for a slot that the caller names, such as a version. */
export interface SlotOptions extends OnceOptions {
    slot: string;
    each?: undefined;
    zone?: undefined;
    perMs?: undefined;
    start?: undefined;
}

/** The lease of a job's body. */
export interface Run extends Lease {
    /** Only warns: the lock is held until the body ends, since the outcome is recorded under it. */
    readonly release: () => Promise<void>;
}

/** The lease of a job's body, with its period by the store's clock. Use that, not `new Date()`. */
export interface PeriodRun extends Run {
    /** A `Date` has no zone: format it with the job's `timeZone`. */
    readonly periodStart: Date;
    /** The start of the next period. */
    readonly periodEnd: Date;
}

/** Whether `once` has run its body. A run that is `already_done` may have failed, or may still be in progress. */
export type OnceResult<T> =
    | { readonly ran: true; readonly value: T; readonly reason?: undefined; readonly lastRun?: undefined }
    | { readonly ran: false; readonly value?: undefined; readonly reason: "already_done"; readonly lastRun: LastRun }
    | { readonly ran: false; readonly value?: undefined; readonly reason: "busy"; readonly lastRun?: undefined };

/** A recorded run of a job. Unknown members are left out. */
export interface LastRun {
    /** The slot's name, or the start of the period in ISO 8601. */
    readonly slot: string;
    readonly began: Date;
    /** `running`, `ended`, `interrupted` or `unknown`. */
    readonly state: string;
    readonly ended?: Date;
    /** 0 if the body has returned, and 1 if it has thrown. A command has its own code. */
    readonly exitCode?: number;
    readonly host?: string;
    readonly pid?: number;
    readonly label?: string;
}

export interface LeadOptions extends Pick<LockOptions, "ttlMs"> {
    /** The election's value, such as this server's address. Others read it as the `label` of the holder. */
    label?: string | undefined;
    /** Ends the campaign, which then throws the signal's reason. It also aborts the signal of a leader's body. */
    signal?: AbortSignal | null | undefined;
}

export type StatusOptions = Pick<LockOptions, "signal">;

export interface ConnectOptions extends Pick<LockOptions, "signal"> {
    /** How long to wait for the store; not `Infinity`. The default is its `connect-wait`. */
    timeoutMs?: number | undefined;
}

/** Who holds a lock, and who waits for it. It can be outdated when it arrives. */
export interface LockStatus {
    readonly name: string;
    readonly held: boolean;
    readonly holders: readonly Participant[];
    /** In the order of the queue. */
    readonly waiters: readonly Participant[];
    /** The server that has the lock, with Redis Sentinel or Cluster. */
    readonly server?: string;
    /** The last recorded run, if the lock is that of a job. */
    readonly lastRun?: LastRun;
}

/** A holder or a waiter. Unknown members are left out. */
export interface Participant {
    readonly host?: string;
    readonly pid?: number;
    readonly label?: string;
    /** Only in a group's folder. */
    readonly user?: string;
    /** Such as `exclusive` or `shared`. */
    readonly mode: string;
    readonly permits?: number;
    /** What a holder has of a pool. */
    readonly resource?: string;
    /** What a waiter wants of a pool. */
    readonly wantedCount?: number;
    readonly wantedResources?: readonly string[];
    /** The id for `dlock release --force --owner`. */
    readonly owner?: string;
    readonly token?: bigint;
    /** The number of `dlock run --sequence`. */
    readonly sequence?: bigint;
    readonly heldSince?: Date;
    readonly heldMs?: number;
    /** For a holder, these describe its wait before the grant. */
    readonly waitingSince?: Date;
    readonly waitingMs?: number;
    /** What is left of the lease. */
    readonly remainingMs?: number;
    /** True for a request with `dlock run --next`. */
    readonly goesNext?: boolean;
    /** True for a stopped process of this machine. */
    readonly paused?: boolean;
    /** True for a `dlock hold`, whose `pid` may have exited. */
    readonly hold?: boolean;
    /** On PostgreSQL, the server process whose guard keeps an ended lease. */
    readonly guardedBy?: number;
}

export interface LocksOptions {
    /** The path of that program. */
    dlock?: string | undefined;
    /** Gets the warnings of the client and of dlock, which otherwise go to standard error. */
    onWarning?: ((message: string) => unknown) | undefined;
}

/** The locks of one store. A `dlock` process, started at the first request, holds and renews them. */
export class Locks implements AsyncDisposable {
    /** Without `url`, the store is that of the dlock command. */
    constructor(url?: string | URL, options?: LocksOptions);
    /** Runs `body` under the lock, and returns its result. Throws `LockLostError` if the lock was lost meanwhile. */
    withLock<T>(names: Names, body: (lease: Lease) => T | PromiseLike<T>): Promise<T>;
    withLock<T>(names: Names, options: LockOptions | undefined, body: (lease: Lease) => T | PromiseLike<T>): Promise<T>;
    /** Waits for the lock. The caller must release it. Prefer `withLock`, which also stops work that has failed. */
    acquire(names: Names, options?: LockOptions): Promise<Lease>;
    /** Returns null if others have the lock. */
    tryAcquire(names: Names, options?: Omit<LockOptions, "timeoutMs">): Promise<Lease | null>;
    /**
     * Runs `body` under the lock, unless the present period or the slot has had its run, on any machine.
     *
     * A call up to 30 s before a period waits for that period, whatever its `timeoutMs`. Only the last 13 slots are
     * remembered, so a slot is no idempotency key.
     *
     * Throws as `withLock` does, but a busy lock is a result. Throws `RunNotRecordedError` if at-least-once work has
     * succeeded, but may be repeated.
     */
    once<T>(name: Name, options: PeriodOptions, body: (run: PeriodRun) => T | PromiseLike<T>): Promise<OnceResult<T>>;
    once<T>(
        name: Name,
        options: PeriodOptions | SlotOptions,
        body: (run: Run) => T | PromiseLike<T>,
    ): Promise<OnceResult<T>>;
    /**
     * Campaigns until this process leads, and then runs `body`. Settles as a body does that ends while it leads.
     *
     * The term ends with the body, and its signal then aborts.
     *
     * A loss aborts that signal too. `lead` then waits for the body, discards its result, warns, and campaigns again.
     * A campaign outlasts an outage of the store, and a killed dlock. `close()` ends it with `LocksClosedError`.
     */
    lead<T>(name: Name, body: (term: Lease) => T | PromiseLike<T>): Promise<T>;
    lead<T>(name: Name, options: LeadOptions | undefined, body: (term: Lease) => T | PromiseLike<T>): Promise<T>;
    /** Reads the holders, the waiters and the last run. It takes no lock. */
    status(name: Name, options?: StatusOptions): Promise<LockStatus>;
    /** Starts dlock, connects and logs in now, instead of at the first request. */
    connect(options?: ConnectOptions): Promise<void>;
    /** Fails all waits, and refuses new requests. Held locks stay held; dlock exits after the last release. */
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}

/**
 * For tests: makes the leases that `locks` holds for `name` lost, with the reason `revoked`.
 *
 * The store keeps the lock until its release. Throws `InvalidRequestError` if `locks` holds no such lease.
 */
export function simulateLoss(locks: Locks, name: Name): void;

/** The base of all errors of this package. */
export class LockError extends Error {
    constructor(kind: string, message: string);
    /** A stable word, such as `busy` or `unreachable`. More may follow. */
    readonly kind: string;
    /** The name or names, as the request gave them. Undefined if the call has no name. */
    readonly lockName: Names | undefined;
}
/** Others have the lock, and `timeoutMs` is 0. */
export class LockBusyError extends LockError {}
/** Others still had the lock after `timeoutMs`. */
export class LockTimeoutError extends LockError {}
/** The lock is lost. Stop the work. */
export class LockLostError extends LockError {
    constructor(reason: string, message: string);
    /** `expired`, `held_too_long`, `revoked`, `removed`, `session_ended` or `dlock_ended`. More may follow. */
    readonly reason: string;
}
/** `check()` was called after the release. Also the signal's reason after a body has thrown, or a term has ended. */
export class LockReleasedError extends LockError {
    constructor();
}
/** The store does not answer, or answers with an error. */
export class StoreError extends LockError {}
/** The store denies access. */
export class AccessDeniedError extends LockError {}
/** At-least-once work has succeeded, but may not be marked. So it may be repeated. */
export class RunNotRecordedError extends LockError {}
/** The request or the URL is wrong, the store or an older dlock cannot do it, or too many requests are open. */
export class InvalidRequestError extends LockError {
    /** `too_many_requests` if 10,000 are open. The same request may succeed later. */
    readonly reason: string | undefined;
}
/** dlock is missing, is too old, has died during a wait, or does not answer. */
export class DlockError extends LockError {
    constructor(message: string);
}
/** `close()` was called. */
export class LocksClosedError extends LockError {
    constructor();
}
