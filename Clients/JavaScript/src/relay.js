// The worker thread of a Child. It relays the pipes of dlock, also while the owner's event loop is blocked.

import { setTimeout as pause } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { spawn } from "./spawn.js";

/** @import { MessagePort } from "node:worker_threads" */
/** @import { Order, Report } from "./child.js" */
/** @import { Command, Spawned } from "./spawn.js" */

/** After a read of this size the pipe may have been full, and dlock gets some time to write what it has kept back. */
const BACKLOG_BYTES = 4096;
const BACKLOG_MS = 250;

/** @type {{command: Command, reports: MessagePort, caughtUp: Int32Array}} */
const { command, reports, caughtUp } = workerData;
const owner = /** @type {MessagePort} */ (parentPort);
let backlogEnd = 0;

/** @param {Report[]} news */
function report(news) {
    for (const item of news) reports.postMessage(item);
    owner.postMessage(null);
}

/** @param {Spawned} child */
async function relayOutput(child) {
    const decoder = new TextDecoder();
    let rest = "";
    try {
        for await (const chunk of child.output) {
            if (chunk.length >= BACKLOG_BYTES) backlogEnd = performance.now() + BACKLOG_MS;
            const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
            rest = lines.pop() ?? "";
            report(lines.map((line) => ({ type: "line", line })));
        }
    } catch {
        // A failed read is the end of the output. This thread must go on, since it keeps the input open.
    }
    report([{ type: "end" }]);
}

/** @param {number} round */
async function catchUp(round) {
    // The runtime polls the pipe between two timers.
    await pause(1);
    await pause(1);
    const backlogMs = backlogEnd - performance.now();
    if (backlogMs > 0) await pause(backlogMs);
    Atomics.store(caughtUp, 0, round);
    Atomics.notify(caughtUp, 0);
}

async function run() {
    const child = await spawn(command);
    owner.on("message", (/** @type {Order} */ order) => {
        if (order.type === "write") child.write(order.text);
        if (order.type === "close") child.closeInput();
        if (order.type === "catchUp") catchUp(order.round);
    });
    await relayOutput(child);
    const status = await child.status;
    report([{ type: "exit", status }]);
}

run().catch((error) => report([{ type: "failure", message: error.message }]));
