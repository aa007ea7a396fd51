import { insideJob } from "./enclosure.js";
import { leaseOf } from "./lease.js";
import { answerTo, runAndRelease } from "./scope.js";
import { lastRunOf } from "./status.js";
import { quoted } from "./warnings.js";

/** @import { Name, OnceResult, PeriodRun } from "../mod.d.ts" */
/** @import { Ended, Held } from "./protocol.js" */
/** @import { Request } from "./request.js" */

/**
 * Runs `body` if dlock says that the job is due, and tells dlock how it has ended.
 * @template T
 * @param {Request} request
 * @param {{name: Name, signal?: AbortSignal | null, warn: (message: string) => void}} job
 * @param {(run: PeriodRun) => T | PromiseLike<T>} body
 * @returns {Promise<OnceResult<T>>}
 */
export async function runIfDue(request, { name, signal, warn }, body) {
    const answer = await answerTo(request, signal);
    if (answer.event === "ended") return skipped(answer);

    // The release carries the outcome, which is not known until the body ends.
    const release = () => {
        if (request.state === "held") warn(`The run of ${quoted(name)} keeps its lock until its body ends.`);
        return Promise.resolve();
    };
    const value = await runAndRelease(leaseOf(request, answer), async (lease) => {
        // The grant may have waited in the pipe, or behind other code. Then the period is not used up.
        lease.check();
        signal?.throwIfAborted();
        const run = { ...lease, ...periodOf(answer), release, [Symbol.asyncDispose]: release };
        request.outcome = "failed";
        const result = await insideJob(request, () => body(/** @type {PeriodRun} */ (run)));
        request.outcome = "succeeded";
        return result;
    });
    return { ran: true, value };
}

/** @param {Ended} event @returns {OnceResult<never>} */
function skipped({ already_done: run }) {
    if (run === undefined) return { ran: false, reason: "busy", failed: false };
    const lastRun = lastRunOf(run);
    return { ran: false, reason: "already_done", failed: lastRun.failed, lastRun };
}

/** A slot has no period. @param {Held} event */
function periodOf({ period_start: start, period_end: end }) {
    if (start === undefined || end === undefined) return {};
    return { periodStart: new Date(start), periodEnd: new Date(end) };
}
