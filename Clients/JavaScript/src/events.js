// Reports what happens to requests to the option `onEvent`.

import { steadyNow } from "./runtime.js";
import { described, textsOf } from "./warnings.js";

/** @import { LockEvent, Names } from "../mod.d.ts" */
/** @import { Request } from "./request.js" */
/** @typedef {(event: LockEvent) => void} Report */

/** The kinds of errors that are outcomes too. Any other counts as `failed`, as in Swift's metrics. */
const NAMED_FAILURES = ["busy", "timed_out", "unreachable", "denied"];

/**
 * Returns the function that delivers an event. It never throws.
 * @param {(event: LockEvent) => unknown} callback @param {(message: string) => void} warn @returns {Report}
 */
export function eventsTo(callback, warn) {
    return async (event) => {
        try {
            await callback(Object.freeze(event));
        } catch (error) {
            warn(`onEvent threw ${described(error)}`);
        }
    };
}

/**
 * Reports the end of the wait, and that of the hold. It awaits them ahead of the caller and in the caller's context, so
 * each event has the caller's trace, and has been delivered when the caller goes on.
 * @param {Request} request @param {Report} report
 * @param {{kind: LockEvent["kind"], names: Names, signal?: AbortSignal | null}} call
 */
export async function observe(request, report, { kind, names: givenNames, signal }) {
    const start = steadyNow();
    const names = Object.freeze(textsOf(givenNames));
    /** @type {import("./protocol.js").Held | undefined} */
    let grant;
    /** @type {LockEvent["outcome"]} */
    let outcome = "acquired";
    try {
        const answer = await request.answer;
        if (answer.event === "held") grant = answer;
        else outcome = answer.already_done === undefined ? failure(answer.error) : "already_done";
    } catch (error) {
        // A signal's reason can be anything, also the error of another lock.
        outcome = signal?.aborted && error === signal.reason ? "cancelled" : failure(Object(error).kind);
    }
    const answeredAt = steadyNow();
    const wait = { kind, name: names[0] ?? "", names, waitMs: answeredAt - start };
    if (!grant) return report({ ...wait, stage: "acquire", outcome });

    const hold = { ...wait, token: BigInt(grant.tokens[0]) };
    report({ ...hold, stage: "acquire", outcome });
    await request.ended;
    report({ ...hold, stage: "release", holdMs: steadyNow() - answeredAt, ...endOf(request) });
}

/** @param {string | undefined} errorKind */
function failure(errorKind = "") {
    if (errorKind === "closed") return "cancelled";
    return /** @type {LockEvent["outcome"]} */ (NAMED_FAILURES.includes(errorKind) ? errorKind : "failed");
}

/** @param {Request} request @returns {Pick<LockEvent, "outcome" | "reason">} */
function endOf({ loss, outcome }) {
    if (loss) return { outcome: "lost", reason: loss.reason };
    return { outcome: outcome === "succeeded" || outcome === "failed" ? outcome : "released" };
}
