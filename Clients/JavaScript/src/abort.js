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

/** @this {AbortSignal} */
function dispatch() {
    for (const callback of callbacksBySignal.get(this) ?? []) callback();
}
