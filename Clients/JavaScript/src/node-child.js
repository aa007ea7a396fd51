import { Buffer } from "node:buffer";
import { spawn } from "node:child_process";
import { readSync, writeSync } from "node:fs";
import { clearTimeout, setTimeout, sleep } from "./runtime.js";

/** @import { Child, Command, Report } from "./child.d.ts" */
/** @import { Socket } from "node:net" */

const READ_BYTES = 65_536;
/** Bounds a poll, if dlock writes as fast as it is read. */
const READS_PER_POLL = 64;
/** A write to a full pipe blocks until dlock has read nothing for this many milliseconds. Then a timer retries it. */
const WRITE_ATTEMPTS = 100;
const RETRY_MS = 10;

/**
 * The child in Node. The calling thread owns the pipes, and uses their non-blocking descriptors synchronously.
 * @implements {Child}
 */
export class NodeChild {
    #receive;
    /** @type {Socket | undefined} */
    #input;
    /** @type {Socket | undefined} */
    #output;
    #buffer = Buffer.allocUnsafe(READ_BYTES);
    /** What a full pipe has refused. @type {Buffer[]} */
    #unwritten = [];
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #retryTimer;

    /** @param {Command} command @param {(report: Report) => void} receive */
    constructor({ program, args, env }, receive) {
        this.#receive = receive;
        const child = spawn(program, args, {
            env: { ...process.env, ...env },
            stdio: ["pipe", "pipe", "inherit"],
            detached: true,
        });
        child.on("error", (cause) => receive({ type: "failure", cause }));
        if (child.pid === undefined) return;

        const input = /** @type {Socket} */ (child.stdin);
        const output = /** @type {Socket} */ (child.stdout);
        if (descriptorOf(input) === undefined || descriptorOf(output) === undefined) {
            child.kill("SIGKILL");
            throw new Error("this runtime cannot read a pipe synchronously; use Node or Deno");
        }
        this.#input = input;
        this.#output = output;
        // Node destroys `child.stdin` when the child exits. The guard would then free locks under running work.
        Object.assign(child, { stdin: null });
        output.on("data", (bytes) => receive({ type: "output", bytes }));
        output.on("end", () => receive({ type: "end" }));
        output.on("error", (cause) => receive({ type: "end", cause }));
        child.on("exit", (code, signal) => {
            this.poll();
            receive({ type: "exit", status: code ?? String(signal) });
        });
        child.unref();
        input.unref();
        output.unref();
    }

    /** @param {string} text */
    write(text) {
        this.#unwritten.push(Buffer.from(text));
        if (this.#unwritten.length === 1) this.#flush(WRITE_ATTEMPTS);
    }

    closeInput() {
        clearTimeout(this.#retryTimer);
        this.#unwritten = [];
        this.#input?.destroy();
    }

    poll() {
        if (this.#unwritten.length > 0) this.#flush(1);
        // The stream's own buffer has older output. Reading it emits "data".
        if (this.#output?.readableLength) this.#output.read();
        for (let reads = 0; reads < READS_PER_POLL; reads++) {
            const report = this.#read();
            if (!report) return;
            this.#receive(report);
            if (report.type === "end") return;
        }
    }

    catchUp() {
        this.poll();
    }

    dispose() {
        this.#output?.destroy();
        return Promise.resolve();
    }

    /** @returns {Report | undefined} */
    #read() {
        const descriptor = descriptorOf(this.#output);
        if (descriptor === undefined) return { type: "end" };
        try {
            const count = readSync(descriptor, this.#buffer, 0, READ_BYTES, null);
            if (count === 0) return { type: "end" };
            return { type: "output", bytes: this.#buffer.subarray(0, count) };
        } catch (cause) {
            return wouldBlock(cause) ? undefined : { type: "end", cause };
        }
    }

    /** @param {number} attempts How many writes in a row may find the pipe full. */
    #flush(attempts) {
        let failures = 0;
        while (this.#unwritten.length > 0 && failures < attempts) {
            if (failures > 0) sleep(1);
            failures = this.#writeSome() ? 0 : failures + 1;
        }
        if (this.#unwritten.length === 0) return;
        clearTimeout(this.#retryTimer);
        this.#retryTimer = setTimeout(() => this.#flush(1), RETRY_MS);
        this.#retryTimer.unref();
    }

    /** False if the pipe is full. */
    #writeSome() {
        const [bytes] = this.#unwritten;
        const descriptor = descriptorOf(this.#input);
        let count = bytes.length;
        try {
            if (descriptor !== undefined) count = writeSync(descriptor, bytes);
        } catch (error) {
            // Otherwise the process has died, and the end of its output reports that.
            if (wouldBlock(error)) return false;
        }
        if (count < bytes.length) this.#unwritten[0] = bytes.subarray(count);
        else this.#unwritten.shift();
        return true;
    }
}

/**
 * Node has no public name for a pipe's descriptor. It is never stored, since a closed one may be reused by the program.
 * @param {Socket | undefined} pipe
 */
function descriptorOf(pipe) {
    const descriptor = /** @type {{_handle?: {fd?: number}} | undefined} */ (pipe)?._handle?.fd;
    return descriptor !== undefined && descriptor >= 0 ? descriptor : undefined;
}

/** @param {unknown} error */
function wouldBlock(error) {
    return /** @type {{code?: string}} */ (error).code === "EAGAIN";
}
