import { MessageChannel, receiveMessageOnPort, Worker } from "node:worker_threads";

/**
 * @typedef {{type: "write", text: string} | {type: "close"} | {type: "catchUp", round: number}} Order
 * @typedef {{type: "line", line: string}
 *   | {type: "end"}
 *   | {type: "exit", status: number | string}
 *   | {type: "failure", message: string}} Report
 */

/** In steps, so that a stop of the whole process costs the thread only one. */
const CATCH_UP_STEPS = 20;
const CATCH_UP_STEP_MS = 100;

/**
 * A process whose output can be read synchronously. It does not keep the program alive.
 *
 * Neither runtime has a public way to do that with a pipe, so a worker thread copies the lines to a message port.
 */
export class Child {
    #worker;
    #reports;
    #receive;
    #caughtUp = new Int32Array(new SharedArrayBuffer(4));
    #round = 0;
    #isDisposed = false;

    /** @param {import("./spawn.js").Command} command @param {(report: Report) => void} receive */
    constructor(command, receive) {
        const { port1, port2 } = new MessageChannel();
        this.#reports = port1;
        this.#receive = receive;
        this.#worker = new Worker(new URL("./relay.js", import.meta.url), {
            workerData: { command, reports: port2, caughtUp: this.#caughtUp },
            transferList: [port2],
            // The program's own flags, such as --input-type, can break a worker.
            execArgv: [],
        });
        // This message only announces reports. They have a single reader, and so stay in order.
        this.#worker.on("message", () => this.drain());
        this.#worker.on("error", (/** @type {Error} */ error) => receive({ type: "failure", message: error.message }));
        this.#worker.unref();
    }

    /** @param {object} message */
    send(message) {
        this.#order({ type: "write", text: JSON.stringify(message) + "\n" });
    }

    closeInput() {
        this.#order({ type: "close" });
    }

    /** Delivers what the thread has read. */
    drain() {
        while (!this.#isDisposed) {
            const report = receiveMessageOnPort(this.#reports);
            if (!report) return;
            this.#receive(report.message);
        }
    }

    /** Also delivers what is still in the pipe, as after Ctrl-Z, which stops both threads. Blocks for a moment. */
    catchUp() {
        this.#round += 1;
        this.#order({ type: "catchUp", round: this.#round });
        for (let step = 0; step < CATCH_UP_STEPS; step++) {
            const answered = Atomics.load(this.#caughtUp, 0);
            if (answered === this.#round) break;
            Atomics.wait(this.#caughtUp, 0, answered, CATCH_UP_STEP_MS);
        }
        this.drain();
    }

    /** Ends the thread, and with it the pipes. Call it after the process has exited. */
    async dispose() {
        this.#isDisposed = true;
        this.#reports.close();
        await this.#worker.terminate();
    }

    /** @param {Order} order */
    #order(order) {
        this.#worker.postMessage(order);
    }
}
