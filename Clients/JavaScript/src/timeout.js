import { clearInterval, setInterval } from "./runtime.js";

const STEP_MS = 1000;

/** @typedef {{remainingMs: number, giveUp: () => void}} Timeout */

/** @type {Set<Timeout>} */
const pending = new Set();
/** All timeouts share one timer, since each lock starts several. @type {NodeJS.Timeout | undefined} */
let timer;

/**
 * Calls `giveUp` after a time, or up to a second later. Keeps the program alive until then.
 *
 * It counts steps of a timer. So a blocked event loop costs dlock only one step, and the time may exceed the 2^31 ms of
 * `setTimeout`, or be infinite.
 * @param {number} limitMs @param {() => void} giveUp @returns {() => void} Cancels it.
 */
export function startTimeout(limitMs, giveUp) {
    // The current step may be nearly over.
    const timeout = { remainingMs: limitMs + STEP_MS, giveUp };
    timer ??= setInterval(step, STEP_MS);
    pending.add(timeout);
    return () => remove(timeout);
}

/**
 * Keeps the program alive during `work`. A body may wait for nothing but its lease's signal, as a leader does.
 * @template T @param {() => Promise<T>} work
 */
export async function keepingAlive(work) {
    const allowExit = startTimeout(Infinity, () => {});
    try {
        return await work();
    } finally {
        allowExit();
    }
}

function step() {
    for (const timeout of [...pending]) {
        timeout.remainingMs -= STEP_MS;
        if (timeout.remainingMs <= 0 && remove(timeout)) timeout.giveUp();
    }
}

/** Returns whether it was pending. @param {Timeout} timeout */
function remove(timeout) {
    const wasPending = pending.delete(timeout);
    if (pending.size === 0) {
        clearInterval(timer);
        timer = undefined;
    }
    return wasPending;
}
