// The messages of `dlock serve`. dlock judges the values; this file refuses what it could not read or answer.

import { Buffer } from "node:buffer";
import { isDate, isUint8Array } from "node:util/types";
import { errorOf, InvalidRequestError } from "./errors.js";

/**
 * @typedef {{deadline?: number, reason: string}} Deadline
 * @typedef {{tokens: string[], guard_tokens: string[], resources?: string[]}} Grant
 * @typedef {{event: "held", period_start?: string, period_end?: string} & Grant & Deadline} Held
 * @typedef {Held
 *   | {event: "waiting", seconds: number}
 *   | ({event: "renewed"} & Deadline)
 *   | {event: "lost", reason: string, message: string}
 *   | Ended} RequestEvent
 * @typedef {{event: "ended", error?: string, reason?: string, message?: string, pending?: boolean} & Results} Ended
 * @typedef {Record<string, unknown>} Fields
 * @typedef {{already_done?: Fields, status?: Fields, history?: Fields[]}} Results
 * @typedef {"succeeded" | "failed" | "not_started"} Outcome
 * @typedef {{event: "hello", protocol: number, version: string}} Hello
 * @typedef {{event: "warning", message: string}} Warning
 * @typedef {{event: "error", error: string, message: string, url_problem?: string}} Refusal
 */

export const VERSION = 1;

/** The limit of a line, less room for `op`, `id` and `clock`. */
const MAX_FIELDS_BYTES = 2 ** 20 - 100;

/** @param {string} message */
export function invalid(message) {
    return new InvalidRequestError("invalid", message);
}

/** @param {unknown} value @param {string} name */
export function text(value, name) {
    if (typeof value !== "string") throw invalid(`${name} must be a string.`);
    if (/\p{Surrogate}/u.test(value)) throw invalid(`${name} must not have a lone surrogate.`);
    return value;
}

/** @param {unknown} value @param {string} name */
function texts(value, name) {
    if (!Array.isArray(value)) throw invalid(`${name} must be an array of strings.`);
    return Array.from(value, (item) => text(item, `Each item of ${name}`));
}

/** @param {unknown} value @param {string} name */
function seconds(value, name) {
    if (typeof value === "number" && Number.isFinite(value) && value >= 0) return value / 1000;
    throw invalid(`${name} must be a finite number of milliseconds, 0 or more.`);
}

/** `Infinity` is no limit, as is a missing field. @param {unknown} value @param {string} name */
function limit(value, name) {
    if (value === Infinity) return undefined;
    if (typeof value === "number" && value >= 0) return value / 1000;
    throw invalid(`${name} must be a number of milliseconds, 0 or more.`);
}

/** @param {unknown} value @param {string} name */
function integer(value, name) {
    if (!Number.isSafeInteger(value)) throw invalid(`${name} must be an integer.`);
    return value;
}

/** @param {unknown} value @param {string} name */
function flag(value, name) {
    if (typeof value !== "boolean") throw invalid(`${name} must be true or false.`);
    return value;
}

/** @param {unknown} value @param {string} name */
export function secondsSince1970(value, name) {
    if (!isDate(value) || Number.isNaN(value.getTime())) throw invalid(`${name} must be a valid Date.`);
    return value.getTime() / 1000;
}

/** @param {unknown} value @param {string} name */
function timeText(value, name) {
    if (typeof value === "string") return text(value, name);
    if (isDate(value) && !Number.isNaN(value.getTime())) return value.toISOString();
    throw invalid(`${name} must be a valid Date, or text such as "2027-01-07".`);
}

/** @param {unknown} value */
export function lockName(value) {
    // `instanceof` fails for an array of another realm, as a Buffer is in Jest.
    if (isUint8Array(value)) return { hex: Buffer.from(value).toString("hex") };
    return text(value, "A lock's name");
}

/** @type {Record<string, {field: string, encode: (value: unknown, name: string) => unknown}>} */
const OPTIONS = {
    timeoutMs: { field: "timeout_seconds", encode: limit },
    ttlMs: { field: "ttl_seconds", encode: seconds },
    holdAtMostMs: { field: "hold_at_most_seconds", encode: limit },
    shared: { field: "shared", encode: flag },
    permits: { field: "permits", encode: integer },
    oneOf: { field: "one_of", encode: texts },
    count: { field: "count", encode: integer },
    pick: { field: "pick", encode: text },
    label: { field: "label", encode: text },
    each: { field: "each", encode: text },
    zone: { field: "zone", encode: text },
    perMs: { field: "per_seconds", encode: seconds },
    start: { field: "from_seconds", encode: secondsSince1970 },
    slot: { field: "slot", encode: text },
    guarantee: { field: "guarantee", encode: text },
    period: { field: "period", encode: timeText },
};

const OPTION_ENTRIES = Object.entries(OPTIONS);

/** @param {unknown} options @param {string[]} known */
export function checkOptions(options, known) {
    const isPlain = Object.prototype.toString.call(options) === "[object Object]";
    if (!options || !isPlain) throw invalid("The options must be a plain object.");
    for (const name of Object.keys(options)) {
        if (!known.includes(name)) throw invalid(`Unknown option ${name}. The options are: ${known.join(", ")}.`);
    }
}

/** @typedef {{timeoutMs?: number, signal?: AbortSignal | null, restart?: string}} Options */

/** The options that dlock does not get. */
const CLIENTS_OPTIONS = ["signal", "restart"];

/**
 * The caller's part of a request, as JSON without the braces.
 * @param {import("./operations.js").Operation} operation @param {unknown} names @param {Options} options
 */
export function requestFields(operation, names, options) {
    checkOptions(options, operation.options);
    const signal = options.signal ?? undefined;
    if (signal !== undefined && !(signal instanceof AbortSignal)) throw invalid("signal must be an AbortSignal.");
    const { restart = "on_loss" } = options;
    if (restart !== "on_loss" && restart !== "always") throw invalid('restart must be "on_loss" or "always".');
    /** @type {Record<string, unknown>} */
    const fields = { ...operation.fields };
    const list = operation.names === "several" && Array.isArray(names) ? names : [names];
    if (operation.names !== "none") fields.names = Array.from(list, lockName);
    // Without a timeout, dlock chooses how long a job waits.
    if (operation.op === "once" && options.timeoutMs === Infinity) fields.no_timeout = true;
    for (const name of operation.options) {
        const value = Reflect.get(options, name);
        if (value === undefined || CLIENTS_OPTIONS.includes(name)) continue;
        const { field, encode } = OPTIONS[name];
        fields[field] = encode(value, name);
    }
    const json = JSON.stringify(fields);
    if (Buffer.byteLength(json) > MAX_FIELDS_BYTES) {
        throw invalid("The request is larger than 1 MiB. Use fewer or shorter names.");
    }
    return json.slice(1, -1);
}

/** Why a request was refused. The message names options, where dlock names fields. @param {Ended} event */
export function requestError(event) {
    if (event.error !== "invalid" || event.message === undefined) return errorOf(event);
    let { message } = event;
    for (const [name, { field }] of OPTION_ENTRIES) message = message.replaceAll(`"${field}"`, name);
    return errorOf({ ...event, message });
}
