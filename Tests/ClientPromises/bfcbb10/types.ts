// The declarations of the JavaScript client of bfcbb10 (0.5.0). It is only checked. Do not change it: see ../README.md.

import {
    AccessDeniedError,
    DlockError,
    InvalidRequestError,
    type Lease,
    LockBusyError,
    LockError,
    LockLostError,
    type LockOptions,
    LockReleasedError,
    Locks,
    LocksClosedError,
    LockTimeoutError,
    type Names,
    StoreError,
} from "../../../Clients/JavaScript/mod.js";

export const names: Names[] = ["a", new Uint8Array(1), ["a", new Uint8Array(1)] as const];

export const options: LockOptions[] = [
    {},
    { timeoutMs: 1, ttlMs: 1, holdAtMostMs: 1, label: "a", signal: AbortSignal.abort() },
    { shared: true },
    { permits: 2 },
    { oneOf: ["a", "b"] as const, count: 2, pick: "first" },
    { oneOf: ["a", "b"], pick: "random" },
];

export const clients: AsyncDisposable[] = [new Locks(), new Locks("url"), new Locks(undefined, { dlock: "path" })];

export function requests(locks: Locks, names: Names, options: LockOptions, tryOptions: Omit<LockOptions, "timeoutMs">) {
    locks.withLock(names, (lease) => lease.token) satisfies Promise<bigint>;
    locks.withLock(names, options, (lease) => Promise.resolve(lease)) satisfies Promise<Lease>;
    locks.withLock(names, undefined, () => "a") satisfies Promise<string>;
    locks.acquire(names) satisfies Promise<Lease>;
    locks.acquire(names, options) satisfies Promise<Lease>;
    locks.tryAcquire(names) satisfies Promise<Lease | null>;
    locks.tryAcquire(names, tryOptions) satisfies Promise<Lease | null>;
    locks.close() satisfies Promise<void>;
}

export function members(lease: Lease) {
    lease satisfies AsyncDisposable;
    lease.token satisfies bigint;
    lease.tokens satisfies readonly bigint[];
    lease.guardToken satisfies bigint;
    lease.resource satisfies string | undefined;
    lease.resources satisfies readonly string[];
    lease.signal satisfies AbortSignal;
    lease.check satisfies () => void;
    lease.release satisfies () => Promise<void>;
}

export const errors: LockError[] = [
    new LockError("kind", "message"),
    new AccessDeniedError("kind", "message"),
    new DlockError("message"),
    new InvalidRequestError("kind", "message"),
    new LockBusyError("kind", "message"),
    new LockLostError("reason", "message"),
    new LockReleasedError(),
    new LocksClosedError(),
    new LockTimeoutError("kind", "message"),
    new StoreError("kind", "message"),
];

export function errorMembers(error: LockError, loss: LockLostError) {
    error satisfies Error;
    error.kind satisfies string;
    loss.reason satisfies string;
}
