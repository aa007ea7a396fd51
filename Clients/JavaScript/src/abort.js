import { clearTimeout, setTimeout } from "./runtime.js";

/**
 * The waits of each signal. They share one listener, since Node warns of a leak at the eleventh.
 * @type {WeakMap<AbortSignal, Set<() => void>>}
 */
const callbacksBySignal = new WeakMap();

/** @param {AbortSignal} signal @param {() => void} callback @returns {() => void} Removes the callback. */
export function onAbort(signal, callback) {
    const callbacks = callbacksBySignal.get(signal) ?? new Set();
    callbacksBySignal.set(signal, callbacks);
    if (callbacks.size === 0) signal.addEventListener("abort", dispatch);
    callbacks.add(callback);
    return () => {
        callbacks.delete(callback);
        if (callbacks.size === 0) signal.removeEventListener("abort", dispatch);
    };
}

/** Waits for a time, or until one of the signals aborts. @param {number} durationMs @param {AbortSignal[]} signals */
export async function pause(durationMs, signals) {
    if (signals.some((signal) => signal.aborted)) return;
    let end = () => {};
    const ended = new Promise((resolve) => end = () => resolve(undefined));
    const timer = setTimeout(end, durationMs);
    const removals = signals.map((signal) => onAbort(signal, end));
    await ended;
    clearTimeout(timer);
    for (const remove of removals) remove();
}

/** @this {AbortSignal} */
function dispatch() {
    for (const callback of callbacksBySignal.get(this) ?? []) callback();
}
