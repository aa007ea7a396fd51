// dlock's JSON of a status and a history, with the names and types of JavaScript. Unknown fields are left out.

/** @import { HoldRecord, LastRun, LockStatus, Participant } from "../mod.d.ts" */
/** @typedef {Record<string, unknown>} Fields */
/** @typedef {Record<string, {field: string, decode?: (value: never) => unknown}>} Members */

/** @param {string} text */
function date(text) {
    return new Date(text);
}

/** @param {number} seconds */
function milliseconds(seconds) {
    return Math.round(seconds * 1000);
}

/** @param {Fields[]} list */
function participants(list) {
    return list.map((fields) => /** @type {Participant} */ (decoded(fields, PARTICIPANT)));
}

const PROCESS = {
    host: { field: "host" },
    pid: { field: "pid" },
    label: { field: "label" },
};

const PARTICIPANT = {
    ...PROCESS,
    user: { field: "user" },
    mode: { field: "mode" },
    permits: { field: "permits" },
    resource: { field: "resource" },
    wantedCount: { field: "wanted_count" },
    wantedResources: { field: "wanted_resources" },
    owner: { field: "owner" },
    token: { field: "token", decode: BigInt },
    sequence: { field: "sequence", decode: BigInt },
    heldSince: { field: "held_since", decode: date },
    heldMs: { field: "held_seconds", decode: milliseconds },
    waitingSince: { field: "waiting_since", decode: date },
    waitingMs: { field: "waiting_seconds", decode: milliseconds },
    remainingMs: { field: "remaining_seconds", decode: milliseconds },
    goesNext: { field: "goes_next" },
    paused: { field: "paused" },
    hold: { field: "hold" },
    guardedBy: { field: "guarded_by" },
};

const LAST_RUN = {
    slot: { field: "slot" },
    began: { field: "began", decode: date },
    state: { field: "state" },
    ended: { field: "ended", decode: date },
    exitCode: { field: "exit_code" },
    failed: { field: "failed" },
    ...PROCESS,
};

const RECORD = {
    slot: { field: "slot" },
    began: { field: "began", decode: date },
    state: { field: "state" },
    exitCode: { field: "exit_code" },
    durationMs: { field: "duration_seconds", decode: milliseconds },
    waitingMs: { field: "waiting_seconds", decode: milliseconds },
    token: { field: "token", decode: BigInt },
    sequence: { field: "sequence", decode: BigInt },
    resource: { field: "resource" },
    replaced: { field: "replaced" },
    ...PROCESS,
    user: { field: "user" },
};

const STATUS = {
    name: { field: "name" },
    held: { field: "held" },
    holders: { field: "holders", decode: participants },
    waiters: { field: "waiters", decode: participants },
    server: { field: "server" },
    lastRun: { field: "last_run", decode: lastRunOf },
    lastFailure: { field: "last_failure", decode: recordOf },
};

/** @param {Fields} fields */
export function statusOf(fields) {
    return /** @type {LockStatus} */ (decoded(fields, STATUS));
}

/** @param {Fields} fields */
export function lastRunOf(fields) {
    return /** @type {LastRun} */ (decoded(fields, LAST_RUN));
}

/** @param {Fields} fields */
export function recordOf(fields) {
    return /** @type {HoldRecord} */ (decoded(fields, RECORD));
}

/** @param {Fields} fields @param {Members} members @returns {unknown} */
function decoded(fields, members) {
    /** @type {Fields} */
    const result = {};
    for (const [name, { field, decode }] of Object.entries(members)) {
        const value = /** @type {never} */ (fields[field]);
        if (value !== undefined) result[name] = decode ? decode(value) : value;
    }
    return result;
}
