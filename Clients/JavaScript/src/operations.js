// What differs between the requests of `dlock serve`.

/**
 * @typedef {object} Operation
 * @property {string} op
 * @property {"several" | "one" | "none"} names How many names it takes.
 * @property {string[]} options
 * @property {boolean} isHold Whether it can be granted. Then it needs the client's clock.
 * @property {import("../mod.d.ts").LockEvent["kind"]} [kind] What events call its hold.
 * @property {Record<string, unknown>} [fields] Sent with each request.
 * @property {import("./protocol.js").Outcome} [outcome] What its release says if no body has begun.
 * @property {(event: import("./protocol.js").Ended) => boolean} [isResult] Whether an end without a grant is no error.
 */

/** @type {Operation} */
export const ACQUIRE = {
    op: "acquire",
    kind: "lock",
    names: "several",
    options: ["timeoutMs", "ttlMs", "holdAtMostMs", "shared", "permits", "oneOf", "count", "pick", "label", "signal"],
    isHold: true,
};

/** @type {Operation} */
export const PERIOD_JOB = {
    op: "once",
    kind: "job",
    names: "one",
    options: [
        "each",
        "zone",
        "perMs",
        "start",
        "slot",
        "guarantee",
        "timeoutMs",
        "ttlMs",
        "holdAtMostMs",
        "label",
        "signal",
    ],
    isHold: true,
    outcome: "not_started",
    isResult: (event) => event.already_done !== undefined || event.error === "busy" || event.error === "timed_out",
};

/** Its caller relies on the work when the call returns, so a busy lock is an error. @type {Operation} */
export const SLOT_JOB = { ...PERIOD_JOB, isResult: (event) => event.already_done !== undefined };

/** @type {Operation} */
export const RERUN = {
    op: "once",
    kind: "job",
    names: "one",
    options: [...PERIOD_JOB.options, "period"],
    fields: { rerun: true },
    isHold: true,
    outcome: "not_started",
};

/** @type {Operation} */
export const LEAD = {
    op: "lead",
    kind: "term",
    names: "one",
    options: ["ttlMs", "label", "restart", "signal"],
    isHold: true,
};

/** @type {Operation} */
export const STATUS = {
    op: "status",
    names: "one",
    options: ["signal"],
    isHold: false,
    isResult: (event) => event.status !== undefined,
};

/** @type {Operation} */
export const HISTORY = { ...STATUS, op: "history", isResult: (event) => event.history !== undefined };

/** @type {Operation} */
export const CONNECT = {
    op: "connect",
    names: "none",
    options: ["timeoutMs", "signal"],
    isHold: false,
    isResult: (event) => event.error === undefined,
};

/** A request of the test kit. An action has a name. @param {Record<string, unknown>} fields @returns {Operation} */
export function simulation(fields) {
    return { ...CONNECT, op: "simulate", names: "action" in fields ? "one" : "none", options: [], fields };
}
