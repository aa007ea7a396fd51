import { isMainThread } from "node:worker_threads";
import { IS_DENO } from "./runtime.js";

/** They share one listener, since Node warns of a leak at the eleventh. @type {Set<() => void>} */
const callbacks = new Set();

/**
 * Calls `callback` when a worker thread of Node has nothing left to do.
 *
 * Only the thread that has started a process can reap it. A dlock that outlives that thread stays as a zombie.
 * @param {() => void} callback @returns {() => void} Removes the callback.
 */
export function beforeThreadExit(callback) {
    if (IS_DENO || isMainThread) return () => {};
    if (callbacks.size === 0) process.on("beforeExit", dispatch);
    callbacks.add(callback);
    return () => {
        callbacks.delete(callback);
        if (callbacks.size === 0) process.off("beforeExit", dispatch);
    };
}

function dispatch() {
    for (const callback of callbacks) callback();
}
