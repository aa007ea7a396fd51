// Releases the locks at the exit of a container's program.
//
// dlock releases them when the program has ended. But when PID 1 ends, the kernel kills dlock at that moment. So the
// exit waits for the release, after the last code that could still work under a lock. In doubt nothing is
// released: a lock that lasts until its lease ends is better than two holders.

import { isMainThread } from "node:worker_threads";
import { readProc } from "./proc.js";
import { IS_DENO, sleep } from "./runtime.js";

/** @import { Worker } from "node:worker_threads" */
/** Begins a release, and returns a function that tells whether it is done. @typedef {() => () => boolean} Release */

/** The longest wait is 6 s, since dlock gives the store 5 s to confirm a release. */
const WAIT_STEPS = 1200;
const WAIT_STEP_MS = 5;
const ENDS_CONTAINER = isMainThread && process.platform === "linux" && endsWithProgram();
/** File operations and child processes, as `getActiveResourcesInfo` names them. They go on during the exit. */
const BACKGROUND_WORK = ["FSReqCallback", "FSReqPromise", "ProcessWrap"];
/** Marks the exit listener of each copy of this package, since only one of them can be the last. */
const IS_CLIENTS_LISTENER = Symbol.for("swift-distributed-locks.isClientsListener");

/** @type {Set<Release>} */
const releases = new Set();
/** The worker threads that still run. @type {Set<Worker>} */
const threads = new Set();
/** @type {WeakSet<Worker>} */
const ownThreads = new WeakSet();
let haveExitListenersRun = false;
/** Deno also has the event `unload`, which comes before or after `exit`. */
let haveUnloadListenersRun = !IS_DENO;

/** Whether PID 1 ends with this program. A shell or a container's init does; systemd lets dlock release. */
function endsWithProgram() {
    if (process.pid === 1) return true;
    return process.ppid === 1 && readProc("1/comm") !== "systemd\n";
}

/** @param {Release} release @returns {() => void} Removes it. */
export function atContainerExit(release) {
    if (ENDS_CONTAINER) releases.add(release);
    return () => releases.delete(release);
}

/** Says that a thread belongs to this package, and does no work under a lock. @param {Worker} thread */
export function markAsOwnThread(thread) {
    ownThreads.add(thread);
}

/** Moves this file's listeners behind those that the program has added meanwhile. */
export function keepExitListenersLast() {
    if (!ENDS_CONTAINER) return;
    process.off("exit", onExit);
    process.on("exit", onExit);
    keepUnloadListenerLast();
}

function keepUnloadListenerLast() {
    if (!IS_DENO) return;
    removeEventListener("unload", onUnload);
    addEventListener("unload", onUnload);
}

/** @param {Worker} thread */
function trackThread(thread) {
    threads.add(thread);
    thread.once("exit", () => threads.delete(thread));
}

/** Whether none of these exit listeners is the program's. @param {object[]} listeners */
function areAllClients(listeners) {
    return listeners.every((listener) => IS_CLIENTS_LISTENER in listener);
}

function onExit() {
    const listeners = process.listeners("exit");
    haveExitListenersRun = areAllClients(listeners.slice(listeners.indexOf(onExit)));
    keepUnloadListenerLast();
    releaseIfLast();
}

function onUnload() {
    haveUnloadListenersRun = true;
    // `Deno.exit` emits no `exit`.
    haveExitListenersRun ||= areAllClients(process.listeners("exit"));
    releaseIfLast();
}

function mayWorkGoOn() {
    if ([...threads].some((thread) => !ownThreads.has(thread))) return true;
    // Packages such as signal-exit replace `emit`, and run their handlers after all listeners.
    if (Object.hasOwn(process, "emit")) return true;
    // The client's own child does not keep the program alive, so it is not listed. Older Deno lacks the function.
    const resources = process.getActiveResourcesInfo?.() ?? [];
    return resources.some((resource) => BACKGROUND_WORK.includes(resource));
}

function releaseIfLast() {
    if (!haveExitListenersRun || !haveUnloadListenersRun) return;
    if (mayWorkGoOn()) return;
    let pending = [...releases].map((release) => release());
    for (let step = 0; step < WAIT_STEPS; step++) {
        pending = pending.filter((isDone) => !isDone());
        if (pending.length === 0) return;
        sleep(WAIT_STEP_MS);
    }
}

Object.assign(onExit, { [IS_CLIENTS_LISTENER]: true });
// This runs when the package loads, so that it sees the threads that start before the first request.
if (ENDS_CONTAINER) process.on("worker", trackThread);
