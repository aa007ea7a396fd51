// Which holds enclose the running code, so that a job inside its own lock can be refused.
//
// `AsyncLocalStorage` follows a body past its awaits. But before Node 24 it makes each `await` of the process about
// three times as slow. So it is on only while a job runs, and the body of a plain lock counts until its first `await`.

import { AsyncLocalStorage } from "node:async_hooks";

/** @import { Request } from "./request.js" */

/** @type {AsyncLocalStorage<Request[]>} */
const enclosingJobs = new AsyncLocalStorage();
let runningJobCount = 0;
/** The plain lock whose body is on the stack. @type {Request | undefined} */
let callingLock;

/** @template T @param {Request} request @param {() => T | PromiseLike<T>} body */
export async function insideJob(request, body) {
    // A job that schedules its next run would otherwise keep all earlier ones.
    const outer = (enclosingJobs.getStore() ?? []).filter((job) => job.state === "held");
    runningJobCount += 1;
    try {
        return await enclosingJobs.run([...outer, request], body);
    } finally {
        runningJobCount -= 1;
        if (runningJobCount === 0) enclosingJobs.disable();
    }
}

/** @template T @param {Request | undefined} request @param {() => T} body */
export function insideLock(request, body) {
    callingLock = request;
    try {
        return body();
    } finally {
        callingLock = undefined;
    }
}

/** @param {Request} request */
export function encloses(request) {
    return request === callingLock || enclosingJobs.getStore()?.includes(request) === true;
}
