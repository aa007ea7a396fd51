import { onAbort } from "./abort.js";
import { requestOf, stopWork } from "./lease.js";
import { clearTimeout, setTimeout, steadyNow } from "./runtime.js";
import { printFatal, quoted } from "./warnings.js";

/** @import { Lease, Name } from "../mod.d.ts" */

/** A body that returns sooner has at most started its work. */
const AT_ONCE_MS = 250;
const OVERRUN_MS = 5000;
/** That of `dlock` after a loss. */
const LOST_EXIT_CODE = 80;

/**
 * One run of a leader's body, and the checks that it does not lead beside another.
 *
 * A body that has read neither `signal` nor `check` cannot learn that its term has ended. Reading `check` is enough,
 * since its first call may follow a long step.
 */
export class Term {
    hasBegun = false;
    /** Whether the body has returned at once, and cannot have told its work when to stop. */
    wasAbandoned = false;
    #hasLooked = false;
    #name;
    #stop;

    /** @param {Name} name @param {AbortSignal | null | undefined} stop The caller's signal. */
    constructor(name, stop) {
        this.#name = name;
        this.#stop = stop;
    }

    /**
     * Runs `body` with a signal that aborts on a loss, with the caller's, and at the end of the term.
     * @template T @param {Lease} lease @param {(term: Lease) => T | PromiseLike<T>} body
     */
    async serve(lease, body) {
        // The grant may have waited in the pipe, or behind other code.
        lease.check();
        this.#stop?.throwIfAborted();

        const { signal, stopListening } = either(lease.signal, this.#stop);
        const stopWatching = this.#watchForOverrun(lease);
        const start = steadyNow();
        this.hasBegun = true;
        try {
            const result = await body(this.#watched(lease, signal));
            this.wasAbandoned = !this.#hasLooked && !signal.aborted && steadyNow() - start < AT_ONCE_MS;
            return result;
        } finally {
            stopListening();
            stopWatching();
            // A body that has returned may have left a timer or a consumer running.
            stopWork(lease);
        }
    }

    /** @param {Lease} lease @param {AbortSignal} signal @returns {Lease} */
    #watched(lease, signal) {
        const look = () => this.#hasLooked = true;
        return {
            ...lease,
            get signal() {
                look();
                return signal;
            },
            get check() {
                look();
                return lease.check;
            },
            get releasePending() {
                return lease.releasePending;
            },
        };
    }

    /** @param {Lease} lease @returns {() => void} Ends the watch. */
    #watchForOverrun(lease) {
        /** @type {NodeJS.Timeout | undefined} */
        let timer;
        const stopListening = onAbort(lease.signal, () => {
            const request = requestOf(lease);
            const loss = request?.loss;
            if (loss && !request.isSimulated) timer = setTimeout(() => this.#exitUnlessLooked(loss.reason), OVERRUN_MS);
        });
        return () => {
            stopListening();
            clearTimeout(timer);
        };
    }

    /** Nothing else can ever stop such a body. @param {string} reason */
    #exitUnlessLooked(reason) {
        if (this.#hasLooked) return;
        printFatal(
            `The leader of ${quoted(this.#name)} still runs ${OVERRUN_MS / 1000} s after its loss (${reason}), and ` +
                `has never looked at its term. Exiting with ${LOST_EXIT_CODE}, since another process may lead. ` +
                "Pass the term's signal to the work, or call its check() before each step.",
        );
        process.exit(LOST_EXIT_CODE);
    }
}

/**
 * Node 18 lacks `AbortSignal.any`, and later versions keep each of its signals for as long as the caller's lives.
 * @param {AbortSignal} own @param {AbortSignal | null | undefined} callers
 */
function either(own, callers) {
    if (!callers) return { signal: own, stopListening: () => {} };
    const controller = new AbortController();
    onAbort(own, () => controller.abort(own.reason));
    return { signal: controller.signal, stopListening: onAbort(callers, () => controller.abort(callers.reason)) };
}
