// Which holds enclose the running code, so that a job inside its own lock can be refused.
//
// `AsyncLocalStorage` follows a body past its awaits. But before Node 24 it makes each `await` of the process about
// three times as slow. So there it is on only while a body runs, and only in a process that has run a job. Until then,
// the body of a plain lock counts until its first `await`.

import { AsyncLocalStorage } from "node:async_hooks";
import { IS_DENO } from "./runtime.js";

/** @import { Request } from "./request.js" */

const IS_CHEAP = IS_DENO || parseInt(process.versions.node) >= 24;

/** @type {AsyncLocalStorage<Request[]>} */
const enclosingHolds = new AsyncLocalStorage();
let followsLocks = IS_CHEAP;
let followedCount = 0;
/** The plain lock whose body is on the stack, and is not followed. @type {Request | undefined} */
let callingLock;

/** @template T @param {Request} request @param {() => T | PromiseLike<T>} body */
export function insideJob(request, body) {
    followsLocks = true;
    return follow(request, body);
}

/** @template T @param {Request | undefined} request @param {() => T | PromiseLike<T>} body */
export function insideLock(request, body) {
    if (request && followsLocks) return follow(request, body);
    callingLock = request;
    try {
        return body();
    } finally {
        callingLock = undefined;
    }
}

/** @param {Request} request */
export function encloses(request) {
    return request === callingLock || enclosingHolds.getStore()?.includes(request) === true;
}

/** @template T @param {Request} request @param {() => T | PromiseLike<T>} body */
async function follow(request, body) {
    // A body that schedules its next run would otherwise keep all earlier ones.
    const outer = (enclosingHolds.getStore() ?? []).filter((hold) => hold.state === "held");
    followedCount += 1;
    try {
        return await enclosingHolds.run([...outer, request], body);
    } finally {
        followedCount -= 1;
        if (followedCount === 0 && !IS_CHEAP) enclosingHolds.disable();
    }
}
