/// <reference lib="esnext.disposable" />

/** One name, or several that are held together. */
export type Names = string | Uint8Array | readonly (string | Uint8Array)[];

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
    /** Aborts with a `LockLostError` when the lock is lost. */
    readonly signal: AbortSignal;
    /** Throws `LockLostError` or `LockReleasedError` unless the lock is held. Needs no turn of the event loop. */
    readonly check: () => void;
    /** Releases the lock. Only the first call can throw: `LockLostError`, or `DlockError` if dlock does not answer. */
    readonly release: () => Promise<void>;
    /** After `release()`: true if the store has not confirmed it within 5 s. dlock keeps trying. */
    readonly releasePending?: boolean;
}

/** The locks of one store. A `dlock` process, started at the first request, holds and renews them. */
export class Locks implements AsyncDisposable {
    /** Without `url`, the store is that of the dlock command. `dlock` is the path of that program. */
    constructor(url?: string | URL, options?: { dlock?: string | undefined });
    /** Runs `body` under the lock, and returns its result. Throws `LockLostError` if the lock was lost meanwhile. */
    withLock<T>(names: Names, body: (lease: Lease) => T | PromiseLike<T>): Promise<T>;
    withLock<T>(names: Names, options: LockOptions | undefined, body: (lease: Lease) => T | PromiseLike<T>): Promise<T>;
    /** Waits for the lock. The caller must release it. */
    acquire(names: Names, options?: LockOptions): Promise<Lease>;
    /** Returns null if others have the lock. */
    tryAcquire(names: Names, options?: Omit<LockOptions, "timeoutMs">): Promise<Lease | null>;
    /** Fails all waits, and refuses new requests. Held locks stay held; dlock exits after the last release. */
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}

/** The base of all errors of this package. */
export class LockError extends Error {
    constructor(kind: string, message: string);
    /** A stable word, such as `busy` or `unreachable`. More may follow. */
    readonly kind: string;
    /** The name or names, as the request gave them. Undefined for an error of the constructor. */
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
/** `check()` was called after `release()`. */
export class LockReleasedError extends LockError {
    constructor();
}
/** The store does not answer, or answers with an error. */
export class StoreError extends LockError {}
/** The store denies access. */
export class AccessDeniedError extends LockError {}
/** The request or the URL is wrong, the store cannot do it, or too many requests are open. */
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
