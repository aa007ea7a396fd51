/**
 * The code of a DenoChild's thread. It copies between the pipes of dlock and two rings.
 *
 * It is a string, so that it needs no file and no permission, and no bundler or coverage tool rewrites it.
 */
export const THREAD_SOURCE = `
import { parentPort, workerData } from "node:worker_threads";

const { command, shared, hasWaitAsync } = workerData;
const { input, output, threadBell, ownerBell, isInputClosed, hasEnded, ping, catchUp } = shared;
const READ_BYTES = 65536;
const FULL_RING_RETRY_MS = 5;

function pause(durationMs) {
    return new Promise((resolve) => setTimeout(resolve, durationMs));
}

/** A write only fails if the process has died, and the end of its output reports that. */
function ignore() {}

/** As in ring.js. */
function put(ring, bytes) {
    const capacity = ring.bytes.length;
    const written = Atomics.load(ring.written, 0);
    const used = (written - Atomics.load(ring.read, 0)) | 0;
    const start = written & (capacity - 1);
    const count = Math.min(bytes.length, capacity - used, capacity - start);
    ring.bytes.set(bytes.subarray(0, count), start);
    Atomics.add(ring.written, 0, count);
    return bytes.subarray(count);
}

/** As in ring.js. */
function take(ring) {
    const read = Atomics.load(ring.read, 0);
    const bytes = new Uint8Array((Atomics.load(ring.written, 0) - read) | 0);
    const start = read & (ring.bytes.length - 1);
    const first = ring.bytes.subarray(start, start + bytes.length);
    bytes.set(first);
    bytes.set(ring.bytes.subarray(0, bytes.length - first.length), first.length);
    Atomics.add(ring.read, 0, bytes.length);
    return bytes;
}

function wakeOwner() {
    if (Atomics.exchange(ownerBell, 0, 1) === 1) return;
    if (hasWaitAsync) Atomics.notify(ownerBell, 0);
    else parentPort.postMessage(null);
}

function endOutput() {
    Atomics.store(hasEnded, 0, 1);
    wakeOwner();
}

/** An error must not end this thread: that would close the input, and free the locks under running work. */
function fail(error) {
    parentPort.postMessage({ type: "failure", name: error?.name, message: String(error?.message ?? error) });
    endOutput();
}

function answer(question, round) {
    Atomics.store(question.answered, 0, round);
    Atomics.notify(question.answered, 0);
}

async function answerAfterRead(question, round) {
    // The runtime polls the pipe between two timers.
    await pause(1);
    await pause(1);
    answer(question, round);
}

/** Calls respond for a new round of the question. */
function review(question, respond) {
    const round = Atomics.load(question.asked, 0);
    if (round !== Atomics.load(question.answered, 0)) respond(question, round);
}

function serveOwner(writer) {
    Atomics.store(threadBell, 0, 0);
    const bytes = take(input);
    if (bytes.length > 0) writer.write(bytes).catch(ignore);
    if (Atomics.exchange(isInputClosed, 0, 0) === 1) writer.close().catch(ignore);
    review(ping, answer);
    review(catchUp, answerAfterRead);
}

async function listen(writer) {
    // This listener also keeps the thread alive.
    parentPort.on("message", () => serveOwner(writer));
    serveOwner(writer);
    while (hasWaitAsync) {
        await Atomics.waitAsync(threadBell, 0, 0).value;
        serveOwner(writer);
    }
}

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
    const { program, args, cwd, env } = command;
    const options = { args, cwd, env, stdin: "piped", stdout: "piped", stderr: "inherit", detached: true };
    const child = new Deno.Command(program, options).spawn();
    // Deno may kill a referenced child when it exits. Its locks would then last for a whole lease.
    child.unref();
    listen(child.stdin.getWriter()).catch(fail);
    await relayOutput(child.stdout);
    const { code, signal } = await child.status;
    parentPort.postMessage({ type: "exit", status: signal ?? code });
}

for (const type of ["error", "unhandledrejection"]) {
    addEventListener(type, (event) => {
        event.preventDefault();
        fail(event.error ?? event.reason);
    });
}
run().catch(fail);
`;
