// The steps that `withLock`, `once` and `lead` share: the wait, and a body under a lease.

import { onAbort } from "./abort.js";
import { LockLostError } from "./errors.js";
import { lossOf, releaseSoon, stopWork } from "./lease.js";

/** @import { Lease } from "../mod.d.ts" */

/**
 * Waits for dlock's answer. The signal withdraws the request.
 * @param {import("./request.js").Request} request @param {AbortSignal | null | undefined} signal
 */
export function answerTo(request, signal) {
    if (!signal) return request.answer;
    const stopListening = onAbort(signal, () => request.withdraw(signal.reason));
    return request.answer.finally(stopListening);
}

/**
 * Returns the body's result after the release. Throws `LockLostError` if the lock was lost meanwhile.
 *
 * A body that throws may leave work running, as `Promise.all` does, so its signal aborts. A return aborts nothing: the
 * result may be a stream that still uses the signal.
 * @template T @param {Lease} lease @param {(lease: Lease) => T | PromiseLike<T>} body
 */
export async function runAndRelease(lease, body) {
    let result;
    try {
        result = await body(lease);
    } catch (error) {
        stopWork(lease);
        await releaseAfterFailure(lease, error);
        throw error;
    }
    await releaseSoon(lease);
    // A listener of the signal may have released first.
    const loss = lossOf(lease);
    if (loss) throw loss;
    return result;
}

/**
 * Throws only for a loss, which matters more than the body's error and often explains it.
 * @param {Lease} lease @param {unknown} bodyError
 */
async function releaseAfterFailure(lease, bodyError) {
    await Promise.allSettled([lease.release()]);
    const loss = lossOf(lease);
    if (!loss || loss === bodyError) return;
    // A copy, since an AbortError has the loss as its own cause.
    const copy = new LockLostError(loss.reason, loss.message, { cause: bodyError });
    copy.lockName = loss.lockName;
    copy.stack = loss.stack;
    throw copy;
}
