// What the declarations of the JavaScript client of 4bc79b9 (0.6.0) add to those of bfcbb10. It is only checked.
// Do not change it: see ../README.md.

import {
    type CalendarOptions,
    type ConnectOptions,
    type FixedPeriodOptions,
    type InvalidRequestError,
    type LastRun,
    type LeadOptions,
    type Lease,
    type LockError,
    type LockOptions,
    Locks,
    type LocksOptions,
    type LockStatus,
    type Name,
    type Names,
    type OnceOptions,
    type OnceResult,
    type Participant,
    type PeriodOptions,
    type PeriodRun,
    type Run,
    RunNotRecordedError,
    simulateLoss,
    type SlotOptions,
    type StatusOptions,
} from "../../../Clients/JavaScript/mod.js";

const signal = AbortSignal.abort();

export const names: Name[] = ["a", new Uint8Array(1)];

export const lockOptions: LockOptions[] = [{ signal: null }, { timeoutMs: undefined, label: undefined }];

export const onceOptions: OnceOptions[] = [
    { guarantee: "at_most_once", timeoutMs: 1, ttlMs: 1, holdAtMostMs: 1, label: "a", signal },
    { guarantee: "at_least_once" },
];

export const calendarOptions: CalendarOptions[] = [
    { each: "hour" },
    { each: "day", zone: "Europe/Berlin" },
    { each: "week", guarantee: "at_least_once" },
    { each: "month" },
];

export const fixedOptions: FixedPeriodOptions[] = [{ perMs: 1 }, { perMs: 1, start: new Date(), label: "a" }];
export const periodOptions: PeriodOptions[] = [...calendarOptions, ...fixedOptions];
export const slotOptions: SlotOptions[] = [{ slot: "v1" }, { slot: "v1", timeoutMs: Infinity }];
export const leadOptions: LeadOptions[] = [{}, { ttlMs: 1, label: "a", signal }, { signal: null }];
export const statusOptions: StatusOptions[] = [{}, { signal }];
export const connectOptions: ConnectOptions[] = [{}, { timeoutMs: 1, signal }];

export const locksOptions: LocksOptions = { dlock: "path", onWarning: (message) => message satisfies string };
export const client = new Locks(new URL("redis://db1"), locksOptions);

export function requests(locks: Locks, name: Name, period: PeriodOptions, slot: SlotOptions) {
    locks.once(name, period, (run) => run.periodStart) satisfies Promise<OnceResult<Date>>;
    locks.once(name, period, (run) => Promise.resolve(run)) satisfies Promise<OnceResult<PeriodRun>>;
    locks.once(name, slot, (run) => run) satisfies Promise<OnceResult<Run>>;
    locks.lead(name, (term) => term.token) satisfies Promise<bigint>;
    locks.lead(name, leadOptions[0], (term) => Promise.resolve(term)) satisfies Promise<Lease>;
    locks.lead(name, undefined, () => "a") satisfies Promise<string>;
    locks.status(name) satisfies Promise<LockStatus>;
    locks.status(name, statusOptions[0]) satisfies Promise<LockStatus>;
    locks.connect() satisfies Promise<void>;
    locks.connect(connectOptions[0]) satisfies Promise<void>;
    simulateLoss(locks, name) satisfies void;
}

export function anyJob(locks: Locks, options: PeriodOptions | SlotOptions) {
    locks.once("a", options, (run) => run.token) satisfies Promise<OnceResult<bigint>>;
}

export function runMembers(run: PeriodRun) {
    run satisfies Run;
    run satisfies Lease;
    run.periodStart satisfies Date;
    run.periodEnd satisfies Date;
    run.releasePending satisfies boolean | undefined;
}

export function resultMembers(result: OnceResult<number>) {
    if (result.ran) {
        result.value satisfies number;
        return;
    }
    result.lastRun satisfies LastRun | undefined;
    if (result.reason === "already_done") {
        result.lastRun satisfies LastRun;
    } else {
        result.reason satisfies "busy";
    }
}

export function lastRunMembers(run: LastRun) {
    [run.slot, run.state] satisfies string[];
    [run.host, run.label] satisfies (string | undefined)[];
    [run.exitCode, run.pid] satisfies (number | undefined)[];
    run.began satisfies Date;
    run.ended satisfies Date | undefined;
}

export function statusMembers(status: LockStatus) {
    status.name satisfies string;
    status.held satisfies boolean;
    status.holders satisfies readonly Participant[];
    status.waiters satisfies readonly Participant[];
    status.server satisfies string | undefined;
    status.lastRun satisfies LastRun | undefined;
}

export function participantMembers(who: Participant) {
    who.mode satisfies string;
    who.wantedResources satisfies readonly string[] | undefined;
    [who.host, who.label, who.user, who.resource, who.owner] satisfies (string | undefined)[];
    [who.pid, who.permits, who.wantedCount, who.guardedBy] satisfies (number | undefined)[];
    [who.heldMs, who.waitingMs, who.remainingMs] satisfies (number | undefined)[];
    [who.token, who.sequence] satisfies (bigint | undefined)[];
    [who.heldSince, who.waitingSince] satisfies (Date | undefined)[];
    [who.goesNext, who.paused, who.hold] satisfies (boolean | undefined)[];
}

export const notRecorded: LockError = new RunNotRecordedError("kind", "message");

export function errorMembers(error: LockError, invalid: InvalidRequestError) {
    error.lockName satisfies Names | undefined;
    invalid.reason satisfies string | undefined;
}
