import { onAbort } from "./abort.js";
import { LockLostError } from "./errors.js";
import { leaseOf, stopWork } from "./lease.js";
import { setTimeout } from "./runtime.js";
import { answerTo, runAndRelease } from "./scope.js";
import { described, quoted } from "./warnings.js";

/** @import { Lease, Name } from "../mod.d.ts" */
/** @import { Request } from "./request.js" */

/** A dlock that dies again and again must not use up a core. */
const RESTART_MS = 1000;

/**
 * Serves terms until a body ends while it leads. dlock itself retries what the store causes.
 * @template T
 * @param {() => Request} campaign Throws after the signal has aborted, and after `close()`.
 * @param {{name: Name, signal?: AbortSignal | null, warn: (message: string) => void}} election
 * @param {(term: Lease) => T | PromiseLike<T>} body
 */
export async function leadUntilDone(campaign, { name, signal, warn }, body) {
    while (true) {
        const request = campaign();
        try {
            const grant = /** @type {import("./protocol.js").Held} */ (await answerTo(request, signal));
            return await runAndRelease(leaseOf(request, grant), (lease) => serveTerm(lease, signal, body));
        } catch (error) {
            if (request.wasCutOff) {
                warn(`dlock has ended during the campaign for ${quoted(name)}.`);
                await new Promise((resolve) => setTimeout(resolve, RESTART_MS));
                continue;
            }
            // The body may have lost another lock.
            if (!(error instanceof LockLostError) || !request.loss) throw error;
            warn(lossWarning(name, request.loss, error));
        }
    }
}

/**
 * Runs `body` with a signal that aborts on a loss, with the caller's, and at the end of the term.
 *
 * Node 18 lacks `AbortSignal.any`, and later versions keep each of its signals for as long as the caller's lives.
 * @template T
 * @param {Lease} lease @param {AbortSignal | null | undefined} signal @param {(term: Lease) => T | PromiseLike<T>} body
 */
async function serveTerm(lease, signal, body) {
    // The grant may have waited in the pipe, or behind other code.
    lease.check();
    signal?.throwIfAborted();

    let term = lease;
    let stopListening = () => {};
    if (signal) {
        const controller = new AbortController();
        onAbort(lease.signal, () => controller.abort(lease.signal.reason));
        stopListening = onAbort(signal, () => controller.abort(signal.reason));
        term = { ...lease, signal: controller.signal };
    }
    try {
        return await body(term);
    } finally {
        stopListening();
        // A body that has returned may have left a timer or a consumer running.
        stopWork(lease);
    }
}

/** @param {Name} name @param {LockLostError} loss @param {LockLostError} error What the term has thrown. */
function lossWarning(name, loss, error) {
    const warning = `The leadership of ${quoted(name)} was lost (${loss.reason}).`;
    const bodyError = error === loss ? undefined : error.cause;
    // An AbortError that the loss has caused says nothing new.
    if (bodyError === undefined || Object(bodyError).cause === loss) return warning;
    return `${warning} Its body then threw ${described(bodyError)}`;
}
