// The main module of a DenoChild's thread. It copies between the pipes of dlock and two rings.
//
// The thread runs a string that is generated from this file and ring.js. Run scripts/deno-thread after a change.

import { parentPort, workerData } from "node:worker_threads";
import { put, take } from "./ring.js";

/** @import { Message, Question, ThreadData } from "./deno-thread-types.d.ts" */
/** @typedef {WritableStreamDefaultWriter<Uint8Array>} Writer */

const owner = /** @type {import("node:worker_threads").MessagePort} */ (parentPort);
const { program, options, shared, hasWaitAsync } = /** @type {ThreadData} */ (workerData);
const { input, output, threadBell, ownerBell, isInputClosed, hasEnded, ping, catchUp } = shared;
const READ_BYTES = 65536;
const FULL_RING_RETRY_MS = 5;

/** @param {number} durationMs */
function pause(durationMs) {
    return new Promise((resolve) => setTimeout(resolve, durationMs));
}

/** A write only fails if the process has died, and the end of its output reports that. */
function ignore() {}

/** @param {Message | null} message */
function post(message) {
    owner.postMessage(message);
}

function wakeOwner() {
    if (Atomics.exchange(ownerBell, 0, 1) === 1) return;
    if (hasWaitAsync) Atomics.notify(ownerBell, 0);
    else post(null);
}

function endOutput() {
    Atomics.store(hasEnded, 0, 1);
    wakeOwner();
}

/**
 * An error must not end this thread: that would close the input, and free the locks under running work.
 * @param {unknown} error
 */
function fail(error) {
    const { name, message } = Object(error);
    post({ type: "failure", name, message: String(message ?? error) });
    endOutput();
}

/** @param {Question} question @param {number} round */
function answer(question, round) {
    Atomics.store(question.answered, 0, round);
    Atomics.notify(question.answered, 0);
}

/** @param {Question} question @param {number} round */
async function answerAfterRead(question, round) {
    // The runtime polls the pipe between two timers.
    await pause(1);
    await pause(1);
    answer(question, round);
}

/** Responds to a new round of the question. @param {Question} question @param {typeof answer} respond */
function review(question, respond) {
    const round = Atomics.load(question.asked, 0);
    if (round !== Atomics.load(question.answered, 0)) respond(question, round);
}

/** @param {Writer} writer */
function serveOwner(writer) {
    Atomics.store(threadBell, 0, 0);
    const bytes = take(input);
    if (bytes.length > 0) writer.write(bytes).catch(ignore);
    if (Atomics.exchange(isInputClosed, 0, 0) === 1) writer.close().catch(ignore);
    review(ping, answer);
    review(catchUp, answerAfterRead);
}

/** @param {Writer} writer */
async function listen(writer) {
    // This listener also keeps the thread alive.
    owner.on("message", () => serveOwner(writer));
    serveOwner(writer);
    while (hasWaitAsync) {
        await Atomics.waitAsync(threadBell, 0, 0).value;
        serveOwner(writer);
    }
}

/** @param {ReadableStream<Uint8Array>} stream */
async function relayOutput(stream) {
    // The default reader allocates 64 KiB for each read.
    const reader = stream.getReader({ mode: "byob" });
    let buffer = new ArrayBuffer(READ_BYTES);
    while (true) {
        const { done, value: chunk } = await reader.read(new Uint8Array(buffer));
        if (done) break;
        buffer = chunk.buffer;
        let rest = put(output, chunk);
        wakeOwner();
        while (rest.length > 0) {
            const before = rest.length;
            rest = put(output, rest);
            wakeOwner();
            if (rest.length === before) await pause(FULL_RING_RETRY_MS);
        }
    }
    endOutput();
}

async function run() {
    const command = new Deno.Command(program, {
        ...options,
        stdin: "piped",
        stdout: "piped",
        stderr: "inherit",
        detached: true,
    });
    const child = command.spawn();
    // Deno may kill a referenced child when it exits. Its locks would then last for a whole lease.
    child.unref();
    listen(child.stdin.getWriter()).catch(fail);
    await relayOutput(child.stdout);
    const { code, signal } = await child.status;
    post({ type: "exit", status: signal ?? code });
}

addEventListener("error", (event) => {
    event.preventDefault();
    fail(event.error);
});
addEventListener("unhandledrejection", (event) => {
    event.preventDefault();
    fail(event.reason);
});
run().catch(fail);
