import { StringDecoder } from "node:string_decoder";
import { DenoChild } from "./deno-child.js";
import { NodeChild } from "./node-child.js";
import { IS_DENO, sleep } from "./runtime.js";

/** @import { Child, Command, Report } from "./child.d.ts" */
/** @typedef {{type: "line", line: string} | Exclude<Report, {type: "output"}>} ChannelEvent */

/** A read stays current for this long. An empty read costs far more than the rest of a lease's `check()`. */
const CURRENT_MS = 1;
/** After this long without a read, the event loop may have been blocked. */
const STALL_MS = 100;
/** After a read of this size the pipe may have been full, and dlock gets some time to write what it has kept back. */
const BACKLOG_BYTES = 4096;
/** The longest wait for that backlog, which is polled in steps. */
const BACKLOG_MS = 1000;
const BACKLOG_STEP_MS = 20;
const BACKLOG_STEPS = BACKLOG_MS / BACKLOG_STEP_MS;

/**
 * The lines to and from `dlock serve`, the child process that holds and renews this program's locks. Its lines and its
 * end reach the `receive` callback as events, in order.
 *
 * The event loop delivers the events. `refresh` and `catchUp` do so synchronously, so that a caller that blocks the
 * loop still sees the renewal or the loss of its lease.
 */
export class Channel {
    /** @type {Child} */
    #child;
    #clock;
    #receive;
    #decoder = new StringDecoder("utf8");
    #partialLine = "";
    /** A receiver may call `refresh`, which must deliver these first. @type {ChannelEvent[]} */
    #undelivered = [];
    #deliveredCount = 0;
    #unsent = "";
    #bytesRead = 0;
    #readAt = -Infinity;
    #currentUntil = -Infinity;
    #backlogEnd = -Infinity;

    /**
     * @param {Command} command @param {import("./clock.js").Clock} clock
     * @param {(event: ChannelEvent) => void} receive
     */
    constructor(command, clock, receive) {
        this.#clock = clock;
        this.#receive = receive;
        const RuntimeChild = IS_DENO ? DenoChild : NodeChild;
        this.#child = new RuntimeChild(command, (report) => this.#receiveReport(report));
    }

    /** Writes at once, since the caller may block next. @param {string} line */
    send(line) {
        this.#unsent += line + "\n";
        this.#flush();
    }

    /** Writes after the microtasks that are queued now, so that their lines share the write. @param {string} line */
    sendSoon(line) {
        if (this.#unsent === "") Promise.resolve().then(() => this.#flush());
        this.#unsent += line + "\n";
    }

    closeInput() {
        this.#unsent = "";
        this.#child.closeInput();
    }

    dispose() {
        return this.#child.dispose();
    }

    /** Delivers what has arrived. After a stall, it keeps reading for as long as the pipe may have been full. */
    refresh() {
        this.#deliver();
        const now = this.#clock.now();
        if (now < this.#currentUntil) return;
        const wasStalled = now - this.#readAt >= STALL_MS;
        let isBehind = this.#poll() >= BACKLOG_BYTES && wasStalled;
        for (let step = 0; isBehind && step < BACKLOG_STEPS; step++) {
            sleep(BACKLOG_STEP_MS);
            isBehind = this.#poll() >= BACKLOG_BYTES;
        }
        this.#readAt = now;
        this.#currentUntil = now + CURRENT_MS;
    }

    /**
     * Empties the pipe, however recent the last read is. If the pipe may have been full, it also waits for the backlog,
     * until `isSettled` says that the caller needs no more.
     * @param {() => boolean} isSettled
     */
    catchUp(isSettled) {
        this.#deliver();
        this.#child.catchUp();
        for (let step = 0; step < BACKLOG_STEPS; step++) {
            if (isSettled() || this.#clock.now() >= this.#backlogEnd) return;
            sleep(BACKLOG_STEP_MS);
            this.#child.catchUp();
        }
    }

    #flush() {
        const text = this.#unsent;
        this.#unsent = "";
        if (text !== "") this.#child.write(text);
    }

    /** Reads what has arrived, and returns the number of bytes. */
    #poll() {
        const before = this.#bytesRead;
        this.#child.poll();
        return this.#bytesRead - before;
    }

    /** @param {Report} report */
    #receiveReport(report) {
        if (report.type === "output") {
            this.#recordRead(report.bytes.length);
            this.#split(report.bytes);
        } else {
            this.#undelivered.push(report);
        }
        this.#deliver();
    }

    /** @param {number} count */
    #recordRead(count) {
        const now = this.#clock.now();
        // More may wait behind a large or a late read: the end of the output, for example.
        const isComplete = count < BACKLOG_BYTES && now - this.#readAt < STALL_MS;
        if (isComplete) this.#currentUntil = now + CURRENT_MS;
        if (count >= BACKLOG_BYTES) this.#backlogEnd = now + BACKLOG_MS;
        this.#bytesRead += count;
        this.#readAt = now;
    }

    /** @param {Uint8Array} bytes */
    #split(bytes) {
        const lines = this.#decoder.write(bytes).split("\n");
        // Joined after the split, so that the start of a long line is not searched again for each read.
        lines[0] = this.#partialLine + lines[0];
        this.#partialLine = lines.pop() ?? "";
        for (const line of lines) this.#undelivered.push({ type: "line", line });
    }

    #deliver() {
        while (this.#deliveredCount < this.#undelivered.length) {
            const event = this.#undelivered[this.#deliveredCount];
            this.#deliveredCount += 1;
            this.#receive(event);
        }
        this.#undelivered.length = 0;
        this.#deliveredCount = 0;
    }
}
