import { Worker } from "node:worker_threads";
import { THREAD_SOURCE } from "./deno-thread.generated.js";
import { denoEnvironment } from "./environment.js";
import { createRing, put, sharedCell, take } from "./ring.js";
import { steadyNow } from "./runtime.js";

/** @import { Child, Command, Report } from "./child.d.ts" */
/** @import { Message, Question, Shared, ThreadData } from "./deno-thread-types.d.ts" */

/**
 * How long the thread may take to answer: 5 s. Steps are counted instead of time, so that a suspension of the whole
 * process, as by SIGSTOP, uses up only one step and causes no false timeout.
 */
const ANSWER_STEPS = 50;
const ANSWER_STEP_MS = 100;
/** How long an answer proves that the thread lives. */
const ALIVE_MS = 10;

/**
 * Runs `dlock serve`, the child process that holds the locks, under Deno. Writing and polling must work while the event
 * loop is blocked, but Deno cannot read a pipe synchronously. So a worker thread has the pipes, and copies their bytes
 * to and from two ring buffers in shared memory. "Owner" means the other side: the thread that uses this object.
 *
 * A worker that has died or hangs is reported as a failure, since its silence must not pass for locks that are held.
 *
 * Each side wakes the other with a bell: a shared flag that stays 1 until the woken side clears it. So lines that are
 * written in a row share a wake-up and a write, and are sent even if the writer blocks its event loop next.
 * @implements {Child}
 */
export class DenoChild {
    #worker;
    #receive;
    /** @type {Shared} */
    #shared = {
        input: createRing(),
        output: createRing(),
        threadBell: sharedCell(),
        ownerBell: sharedCell(),
        isInputClosed: sharedCell(),
        hasEnded: sharedCell(),
        ping: { asked: sharedCell(), answered: sharedCell() },
        catchUp: { asked: sharedCell(), answered: sharedCell() },
    };
    #encoder = new TextEncoder();
    #hasWaitAsync = hasWaitAsync();
    #aliveUntil = -Infinity;
    /** Whether the worker itself has ended, or does not answer. */
    #isGone = false;

    /** @param {Command} command @param {(report: Report) => void} receive */
    constructor({ program, args, env }, receive) {
        this.#receive = receive;
        const options = { args, ...denoEnvironment(env) };
        /** @type {ThreadData} */
        const workerData = { program, options, shared: this.#shared, hasWaitAsync: this.#hasWaitAsync };
        this.#worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(THREAD_SOURCE)}`), {
            workerData,
            // By default Deno copies the environment, and prompts for the right to read it. The thread needs none.
            env: {},
            // Otherwise the worker would run the program's preloads.
            execArgv: [],
        });
        this.#worker.on("message", (message) => this.#receiveMessage(message));
        this.#worker.on("error", (cause) => this.#giveUp(cause));
        this.#worker.on("exit", () => this.#giveUp(new Error("the client's thread has ended")));
        this.#worker.unref();
        if (this.#hasWaitAsync) this.#listen();
    }

    /** Drops the text if the worker is gone, which `#giveUp` has reported. @param {string} text */
    write(text) {
        let rest = put(this.#shared.input, this.#encoder.encode(text));
        // The thread empties the ring before it answers.
        while (rest.length > 0 && this.#ask(this.#shared.ping)) rest = put(this.#shared.input, rest);
        this.#wakeThread();
    }

    closeInput() {
        Atomics.store(this.#shared.isInputClosed, 0, 1);
        this.#wakeThread();
    }

    /** Reports the output that the worker has copied so far, and checks that the worker lives. */
    poll() {
        const now = steadyNow();
        // The event loop may be blocked, and never deliver the thread's "exit".
        if (now >= this.#aliveUntil && !this.#hasEnded && this.#ask(this.#shared.ping)) {
            this.#aliveUntil = now + ALIVE_MS;
        }
        this.#deliver();
    }

    /** Like `poll`, but first blocks until the worker has read what is in the pipe. */
    catchUp() {
        if (!this.#hasEnded) this.#ask(this.#shared.catchUp);
        this.#deliver();
    }

    async dispose() {
        this.#isGone = true;
        // This ends `#listen`.
        Atomics.notify(this.#shared.ownerBell, 0);
        await this.#worker.terminate();
    }

    get #hasEnded() {
        return Atomics.load(this.#shared.hasEnded, 0) === 1;
    }

    async #listen() {
        while (!this.#isGone) {
            await Atomics.waitAsync(this.#shared.ownerBell, 0, 0).value;
            this.#answerBell();
        }
    }

    #answerBell() {
        Atomics.store(this.#shared.ownerBell, 0, 0);
        this.#deliver();
    }

    #deliver() {
        // In this order, since the thread sets the flag after its last output.
        const hasEnded = this.#hasEnded;
        const bytes = take(this.#shared.output);
        if (bytes.length > 0) this.#receive({ type: "output", bytes });
        if (hasEnded) this.#receive({ type: "end" });
    }

    /** `null` is the worker's bell where `Atomics.waitAsync` is not used. @param {Message | null} message */
    #receiveMessage(message) {
        this.#answerBell();
        if (message?.type === "exit") this.#receive(message);
        if (message?.type !== "failure") return;
        const cause = new Error(message.message);
        cause.name = message.name ?? cause.name;
        this.#receive({ type: "failure", cause });
    }

    #wakeThread() {
        const bell = this.#shared.threadBell;
        if (this.#isGone || Atomics.exchange(bell, 0, 1) === 1) return;
        if (this.#hasWaitAsync) Atomics.notify(bell, 0);
        else this.#worker.postMessage(null);
    }

    /** Blocks until the thread has answered. False if it is gone. @param {Question} question */
    #ask({ asked, answered }) {
        if (this.#isGone) return false;
        // `| 0` wraps around as the 32-bit cell does.
        const round = (Atomics.add(asked, 0, 1) + 1) | 0;
        this.#wakeThread();
        for (let step = 0; step < ANSWER_STEPS; step++) {
            const last = Atomics.load(answered, 0);
            if (last === round) return true;
            Atomics.wait(answered, 0, last, ANSWER_STEP_MS);
        }
        this.#giveUp(new Error("the client's thread does not answer"));
        return false;
    }

    /**
     * Reports the worker's failure, once. The worker is not terminated before `dispose`: if it is only slow, it still
     * keeps dlock's input open, and closing that input would release the locks under running work.
     * @param {unknown} cause
     */
    #giveUp(cause) {
        if (this.#isGone) return;
        this.#isGone = true;
        this.#receive({ type: "failure", cause });
    }
}

/**
 * Whether to ring bells with `Atomics.waitAsync`, which is faster than a message. It does not wake the event loop in
 * Deno 2.4 and does in 2.9, so versions before 2.9 use messages.
 */
function hasWaitAsync() {
    const [major, minor] = Deno.version.deno.split(".").map(Number);
    return major > 2 || minor >= 9;
}
