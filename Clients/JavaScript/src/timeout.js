import { clearInterval, setInterval } from "node:timers";

const STEP_MS = 1000;

/**
 * Calls `giveUp` after a time, and keeps the program alive until then.
 *
 * It counts steps of a timer. So a blocked event loop costs dlock only one step, and the time may exceed the 2^31 ms of
 * `setTimeout`, or be infinite.
 * @param {number} limitMs @param {() => void} giveUp @returns {() => void} Cancels it.
 */
export function startTimeout(limitMs, giveUp) {
    let waitedMs = 0;
    const timer = setInterval(() => {
        waitedMs += STEP_MS;
        if (waitedMs < limitMs) return;
        clearInterval(timer);
        giveUp();
    }, STEP_MS);
    return () => clearInterval(timer);
}
