import { pause } from "./abort.js";
import { LockLostError } from "./errors.js";
import { leaseOf } from "./lease.js";
import { invalid } from "./protocol.js";
import { RestartPause } from "./restart-pause.js";
import { steadyNow } from "./runtime.js";
import { answerTo, runAndRelease } from "./scope.js";
import { Term } from "./term.js";
import { described, quoted, traced } from "./warnings.js";

/** @import { LeadOptions, Lease, Name } from "../mod.d.ts" */
/** @import { Request } from "./request.js" */

/**
 * @typedef {object} Election
 * @property {Name} name
 * @property {import("./call.js").Call} call
 * @property {LeadOptions} options The first campaign checks them.
 * @property {AbortSignal} closing Aborts at `close()`.
 * @property {(message: string) => void} warn
 */

/** A dlock that dies again and again must not use up a core. */
const DLOCK_RESTART_MS = 1000;

/**
 * Serves terms until a body ends while it leads and is not restarted. dlock itself retries what the store causes.
 * @template T
 * @param {() => Request} campaign Requests one term. Throws after the signal has aborted, and after `close()`.
 * @param {Election} election @param {(term: Lease) => T | PromiseLike<T>} body
 */
export async function leadUntilDone(campaign, { name, call, options, closing, warn }, body) {
    const restartPause = new RestartPause();
    while (true) {
        const start = steadyNow();
        const request = campaign();
        const { signal, restart } = options;
        const stops = signal ? [signal, closing] : [closing];
        const restarts = () => restart === "always" && !stops.some((stop) => stop.aborted);
        const term = new Term(name, signal);
        let pauseMs = 0;
        try {
            const grant = /** @type {import("./protocol.js").Held} */ (await answerTo(request, signal));
            const result = await runAndRelease(leaseOf(request, grant), (lease) => term.serve(lease, body));
            if (!term.wasAbandoned && !restarts()) return result;
            pauseMs = restartPause.next(false, steadyNow() - start);
        } catch (error) {
            if (request.wasCutOff) {
                warn(`dlock has ended during the campaign for ${quoted(name)}.`);
                pauseMs = DLOCK_RESTART_MS;
            } else if (error instanceof LockLostError && request.loss) {
                // Without `request.loss`, the body has lost another lock.
                const bodyError = errorBeside(request.loss, error);
                if (bodyError !== undefined) warn(`After its loss, the leader of ${quoted(name)} threw ${bodyError}`);
            } else if (term.hasBegun && restarts()) {
                pauseMs = restartPause.next(true, steadyNow() - start);
                warn(failureWarning(name, error, pauseMs));
            } else {
                throw error;
            }
        }
        if (term.wasAbandoned) throw call.adopt(returnedAtOnce(name));
        if (pauseMs > 0) await pause(pauseMs, stops);
    }
}

/**
 * Describes the body's own error, if it has thrown one.
 * @param {LockLostError} loss @param {LockLostError} error What the term has thrown.
 */
function errorBeside(loss, error) {
    const bodyError = error === loss ? undefined : error.cause;
    // An AbortError that the loss has caused says nothing new.
    if (bodyError === undefined || Object(bodyError).cause === loss) return undefined;
    return described(bodyError);
}

/** @param {Name} name @param {unknown} error @param {number} pauseMs */
function failureWarning(name, error, pauseMs) {
    const time = pauseMs > 1000 ? `in ${Math.round(pauseMs / 1000)} s` : "at once";
    return `The leader of ${quoted(name)} has failed; campaigning again ${time}. ${traced(error)}`;
}

/** @param {Name} name */
function returnedAtOnce(name) {
    return invalid(
        `The leader of ${quoted(name)} has returned at once, without a look at its term. That ends the term, so ` +
            "work that it has started would run on every replica. Wait until the term's signal aborts, and then " +
            "stop the work. For a short task, use withLock.",
    );
}
