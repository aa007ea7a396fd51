// Uses of the declarations that must compile. scripts/lint checks this file, and nothing runs it.

import * as api from "../mod.js";
import type { LastRun, Lease, OnceResult } from "../mod.js";

const signal = AbortSignal.abort();

["a", new Uint8Array(1), ["a", new Uint8Array(1)] as const] satisfies api.Names[];

[
    { timeoutMs: 1, ttlMs: 1, holdAtMostMs: 1, label: "a", signal },
    { timeoutMs: undefined, label: undefined, signal: null },
    { shared: true },
    { permits: 2 },
    { oneOf: ["a", "b"] as const, count: 2, pick: "first" },
    { oneOf: ["a", "b"], pick: "random" },
] satisfies api.LockOptions[];

[
    { guarantee: "at_most_once", timeoutMs: 1, ttlMs: 1, holdAtMostMs: 1, label: "a", signal },
    { guarantee: "at_least_once" },
] satisfies api.OnceOptions[];

[{ each: "hour" }, { each: "day", zone: "UTC" }, { each: "week" }, { each: "month" }] satisfies api.CalendarOptions[];
[{ perMs: 1 }, { perMs: 1, start: new Date(), label: "a" }] satisfies api.FixedPeriodOptions[];
[{}, { ttlMs: 1, label: "a", signal }, { signal: null }] satisfies api.LeadOptions[];
[{ restart: "always" }, { restart: "on_loss" }] satisfies api.LeadOptions[];
[{}, { signal }] satisfies api.StatusOptions[];
[{}, { timeoutMs: 1, signal }] satisfies api.ConnectOptions[];
[{}, { dlock: "path", onWarning: (message) => message satisfies string }] satisfies api.LocksOptions[];

[
    new api.Locks(),
    new api.Locks("url"),
    new api.Locks(new URL("redis://db1")),
    new api.Locks(undefined, { dlock: "path" }),
] satisfies AsyncDisposable[];

export function lockRequests(locks: api.Locks, names: api.Names, options: api.LockOptions) {
    locks.withLock(names, (lease) => lease.token) satisfies Promise<bigint>;
    locks.withLock(names, options, (lease) => Promise.resolve(lease)) satisfies Promise<Lease>;
    locks.withLock(names, undefined, () => "a") satisfies Promise<string>;
    [locks.acquire(names), locks.acquire(names, options)] satisfies Promise<Lease>[];
    [locks.tryAcquire(names), locks.tryAcquire(names, { shared: true })] satisfies Promise<Lease | null>[];
}

export function jobRequests(locks: api.Locks, period: api.PeriodOptions, either: api.PeriodOptions | api.SlotOptions) {
    locks.once("a", period, (run) => Promise.resolve(run)) satisfies Promise<OnceResult<api.PeriodRun>>;
    locks.once("a", { slot: "v1", timeoutMs: Infinity }, (run) => run) satisfies Promise<OnceResult<api.Run>>;
    locks.once("a", either, (run) => run.token) satisfies Promise<OnceResult<bigint>>;
}

export function reruns(locks: api.Locks, period: api.PeriodOptions) {
    locks.rerun("a", period, (run) => run.periodStart) satisfies Promise<Date>;
    locks.rerun("a", { each: "day", period: "2027-01-07" }, (run) => run) satisfies Promise<api.PeriodRun>;
    locks.rerun("a", { perMs: 1, period: new Date() }, () => Promise.resolve("a")) satisfies Promise<string>;
    locks.rerun("a", { slot: "v1" }, (run) => run) satisfies Promise<api.Run>;
    // @ts-expect-error: only a rerun names its period.
    locks.once("a", { each: "day", period: "2027-01-07" }, () => {});
}

export function otherRequests(locks: api.Locks, name: api.Name) {
    locks.lead(name, (term) => term.token) satisfies Promise<bigint>;
    locks.lead(name, { signal }, (term) => Promise.resolve(term)) satisfies Promise<Lease>;
    locks.lead(name, undefined, () => "a") satisfies Promise<string>;
    [locks.status(name), locks.status(name, { signal })] satisfies Promise<api.LockStatus>[];
    [locks.history(name), locks.history(name, { signal })] satisfies Promise<api.HoldRecord[]>[];
    [locks.connect(), locks.connect({ signal }), locks.close()] satisfies Promise<void>[];
    api.simulateLoss(locks, name) satisfies void;
}

export async function kitMembers(locks: api.Locks, name: api.Name) {
    api.isolated(locks) satisfies Promise<AsyncDisposable>;
    const store: api.SimulatedStore = await api.isolated(locks, { now: new Date() });
    store.advance({ days: 1, hours: 1, minutes: 1, seconds: 1 }) satisfies Promise<void>;
    [store.busy(name), store.free(name), store.lose(name), store.close()] satisfies Promise<void>[];
}

export function eventMembers(event: api.LockEvent) {
    ({ onEvent: eventMembers }) satisfies api.LocksOptions;
    [event.kind, event.name, ...event.names, event.stage, event.outcome] satisfies string[];
    event.waitMs satisfies number;
    event.holdMs satisfies number | undefined;
    event.token satisfies bigint | undefined;
    event.reason satisfies string | undefined;
}

export function leaseMembers(lease: Lease, run: api.PeriodRun) {
    lease satisfies AsyncDisposable;
    [lease.token, lease.guardToken, ...lease.tokens] satisfies bigint[];
    lease.resource satisfies string | undefined;
    lease.resources satisfies readonly string[];
    lease.signal satisfies AbortSignal;
    lease.check satisfies () => void;
    lease.release satisfies () => Promise<void>;
    lease.releasePending satisfies boolean | undefined;
    run satisfies api.Run & Lease;
    [run.periodStart, run.periodEnd] satisfies Date[];
}

export function statusMembers(status: api.LockStatus) {
    status.name satisfies string;
    status.held satisfies boolean;
    [...status.holders, ...status.waiters] satisfies api.Participant[];
    status.server satisfies string | undefined;
    status.lastRun satisfies LastRun | undefined;
    status.lastFailure satisfies api.HoldRecord | undefined;
}

export function participantMembers(who: api.Participant) {
    who.mode satisfies string;
    who.wantedResources satisfies readonly string[] | undefined;
    [who.host, who.label, who.user, who.resource, who.owner] satisfies (string | undefined)[];
    [who.pid, who.permits, who.wantedCount, who.guardedBy] satisfies (number | undefined)[];
    [who.heldMs, who.waitingMs, who.remainingMs] satisfies (number | undefined)[];
    [who.token, who.sequence] satisfies (bigint | undefined)[];
    [who.heldSince, who.waitingSince] satisfies (Date | undefined)[];
    [who.goesNext, who.paused, who.hold] satisfies (boolean | undefined)[];
}

export function lastRunMembers(run: LastRun) {
    [run.slot, run.state] satisfies string[];
    [run.host, run.label] satisfies (string | undefined)[];
    [run.exitCode, run.pid] satisfies (number | undefined)[];
    run.began satisfies Date;
    run.ended satisfies Date | undefined;
    run.failed satisfies boolean;
}

export function recordMembers(record: api.HoldRecord) {
    record.state satisfies string;
    record.began satisfies Date;
    record.token satisfies bigint;
    record.sequence satisfies bigint | undefined;
    record.replaced satisfies boolean | undefined;
    [record.slot, record.resource, record.host, record.label, record.user] satisfies (string | undefined)[];
    [record.exitCode, record.durationMs, record.waitingMs, record.pid] satisfies (number | undefined)[];
}

[
    new api.AccessDeniedError("kind", "message"),
    new api.DlockError("message"),
    new api.InvalidRequestError("kind", "message"),
    new api.JobFailedError("kind", "message"),
    new api.LockBusyError("kind", "message"),
    new api.LockError("kind", "message"),
    new api.LockLostError("reason", "message"),
    new api.LockReleasedError(),
    new api.LocksClosedError(),
    new api.LockTimeoutError("kind", "message"),
    new api.RunNotRecordedError("kind", "message"),
    new api.StoreError("kind", "message"),
] satisfies api.LockError[];

export function errorMembers(error: api.LockError, loss: api.LockLostError, invalid: api.InvalidRequestError) {
    error satisfies Error;
    [error.kind, loss.reason] satisfies string[];
    error.lockName satisfies api.Names | undefined;
    invalid.reason satisfies string | undefined;
}

export function readWithoutNarrowing(result: OnceResult<number>) {
    result.reason satisfies "already_done" | "busy" | undefined;
    result.failed satisfies boolean | undefined;
    if (result.reason === "already_done") result.lastRun satisfies LastRun;
}

export function destructure({ ran, value, lastRun }: OnceResult<number>) {
    lastRun satisfies LastRun | undefined;
    if (ran) value satisfies number;
    else value satisfies undefined;
}
