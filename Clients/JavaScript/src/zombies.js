// Warns of the dlock processes that worker threads of Node have left as zombies.
//
// Only the thread that has started a process can reap it, and a thread that is terminated runs no more code. So the
// warning comes from a later thread. Threads share no state, so each of them warns once.

import { isMainThread } from "node:worker_threads";
import { readProc } from "./proc.js";
import { IS_DENO } from "./runtime.js";

/** Fewer zombies may be processes that a live thread is about to reap. */
const LEAST_ZOMBIES = 5;

let hasLooked = false;

/** @param {(message: string) => void} warn */
export function warnOfZombies(warn) {
    if (IS_DENO || isMainThread || hasLooked) return;
    hasLooked = true;
    if (!hasManyZombies()) return;
    warn(
        "earlier worker threads have left their dlock processes as zombies, which count towards the limit of " +
            "processes. In a worker, await locks.close() before it calls process.exit() or is terminated.",
    );
}

function hasManyZombies() {
    // Linux moves the children of a thread that has ended to the main thread.
    const children = readProc(`self/task/${process.pid}/children`).match(/\d+/g) ?? [];
    let count = 0;
    for (const pid of children) {
        if (readProc(`${pid}/stat`).startsWith(`${pid} (dlock) Z`)) count += 1;
        if (count === LEAST_ZOMBIES) return true;
    }
    return false;
}
