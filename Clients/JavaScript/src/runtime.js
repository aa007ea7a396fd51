// The runtime's clocks and timers, as they are when this file loads. A test that fakes them later loses no lock.

import timers from "node:timers";

export const IS_DENO = "Deno" in globalThis;

export const { clearInterval, clearTimeout, setInterval, setTimeout } = timers;
export const steadyNow = performance.now.bind(performance);
export const wallNow = Date.now;

/** Blocks the thread. @param {number} durationMs */
export function sleep(durationMs) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
}
