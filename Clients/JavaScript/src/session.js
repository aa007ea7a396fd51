import { clearInterval, setInterval } from "node:timers";
import { Child } from "./child.js";
import { Clock } from "./clock.js";
import { cannotStart, earlyExit, wrongProtocol } from "./command.js";
import { DlockError, errorOf, LocksClosedError } from "./errors.js";
import { VERSION } from "./protocol.js";
import { ANSWER_MS, Request } from "./request.js";
import { startTimeout } from "./timeout.js";

/** @import { Greeting, RequestEvent } from "./protocol.js" */

const CLOCK_INTERVAL_MS = 1000;

/** One `dlock serve` process, and its open requests. */
export class Session {
    /** @type {"starting" | "ready" | "failed"} */
    #state = "starting";
    #isClosing = false;
    #isInputOpen = true;
    #program;
    #child;
    #lastID = 0;
    /** @type {Map<number, Request>} */
    #requests = new Map();
    /** These wait for `hello`: the time of the start would shorten their deadlines. @type {Map<number, () => void>} */
    #unsent = new Map();
    #clock = new Clock();
    #clockTimer;
    #reportedMissed = 0;
    #wasRenewed = false;
    #caughtUpAt = -Infinity;
    #markExited = () => {};
    /** @type {Promise<void>} */
    #exited = new Promise((resolve) => {
        this.#markExited = resolve;
    });
    /** @type {Promise<void> | undefined} */
    #disposed;

    /** @param {import("./spawn.js").Command} command */
    constructor(command) {
        this.#program = command.program;
        try {
            this.#child = new Child(command, (report) => this.#receive(report));
        } catch (error) {
            throw cannotStart(command.program, String(error));
        }
        this.#clockTimer = setInterval(() => this.#reportClock(), CLOCK_INTERVAL_MS);
        this.#clockTimer.unref();
    }

    get hasFailed() {
        return this.#state === "failed";
    }

    /** Delivers waiting events. Listeners of a lease's signal can run meanwhile. */
    drain() {
        this.#child.drain();
    }

    /** @param {object} fields @param {number | undefined} timeoutMs */
    open(fields, timeoutMs) {
        this.#lastID += 1;
        const id = this.#lastID;
        const request = new Request({
            now: () => this.#clock.now(),
            hasPassed: (deadline) => this.#hasPassed(deadline),
            release: () => this.#release(id),
            forget: () => this.#forget(id),
            startTimeout,
        });
        this.#requests.set(id, request);
        const send = () => {
            this.#child.send({ op: "acquire", id, ...fields, clock: this.#clock.now() / 1000 });
            request.wasSent(timeoutMs);
        };
        if (this.#state === "ready") send();
        else this.#unsent.set(id, send);
        return request;
    }

    async close() {
        this.#isClosing = true;
        const requests = [...this.#requests.values()];
        for (const request of requests) request.withdraw(new LocksClosedError());
        this.#closeInputIfDone();
        // The caller may be the work under a lock, so holds are not awaited.
        const ending = requests.filter((request) => request.state === "ending");
        await Promise.all(ending.map((request) => request.ended));
        if (this.#isInputOpen) return;
        await new Promise((resolve) => {
            const cancel = startTimeout(ANSWER_MS, () => resolve(undefined));
            this.#disposed?.then(cancel).then(resolve);
        });
    }

    /** @param {() => number} deadline */
    #hasPassed(deadline) {
        this.#child.drain();
        while (true) {
            const now = this.#clock.now();
            if (now < deadline()) return false;
            if (this.hasFailed || this.#caughtUpAt >= deadline()) return true;
            this.#child.catchUp();
            this.#caughtUpAt = now;
        }
    }

    /** @param {number} id */
    #release(id) {
        if (this.#state !== "ready") return false;
        this.#child.send({ op: "release", id });
        return true;
    }

    /** @param {number} id */
    #forget(id) {
        this.#requests.delete(id);
        this.#unsent.delete(id);
        this.#closeInputIfDone();
    }

    /** The open input keeps the locks: through dlock, or through its guard after its death. */
    #closeInputIfDone() {
        if (!this.#isClosing || this.#requests.size > 0 || !this.#isInputOpen) return;
        this.#isInputOpen = false;
        clearInterval(this.#clockTimer);
        this.#child.closeInput();
        this.#disposed = this.#exited.then(() => this.#child.dispose());
    }

    #reportClock() {
        const now = this.#clock.now();
        const isDue = this.#wasRenewed || this.#clock.missed > this.#reportedMissed;
        if (!isDue || this.#state !== "ready") return;
        this.#wasRenewed = false;
        this.#reportedMissed = this.#clock.missed;
        this.#child.send({ op: "clock", clock: now / 1000 });
    }

    /** @param {import("./child.js").Report} report */
    #receive(report) {
        switch (report.type) {
            case "line":
                this.#receiveLine(report.line);
                return;
            case "end":
                // During the start, the exit code says more.
                if (this.#state === "ready") {
                    this.#fail(new DlockError("dlock has ended. The next request starts it again."));
                }
                return;
            case "exit":
                this.#markExited();
                this.#fail(earlyExit(this.#program, report.status));
                return;
            case "failure":
                this.#markExited();
                this.#fail(cannotStart(this.#program, report.message));
                return;
        }
    }

    /** @param {string} line */
    #receiveLine(line) {
        const event = parse(line);
        if (!event) this.#fail(wrongProtocol(this.#program));
        else if (this.#state === "starting") this.#greet(event);
        else if (this.#state === "ready") this.#route(event);
    }

    /** @param {Greeting} event */
    #greet(event) {
        if (event.event === "error") return this.#fail(errorOf(event));
        if (event.protocol !== VERSION) return this.#fail(wrongProtocol(this.#program));
        this.#state = "ready";
        for (const send of this.#unsent.values()) send();
        this.#unsent.clear();
    }

    /** @param {RequestEvent} event */
    #route(event) {
        if (event.event === "renewed") this.#wasRenewed = true;
        this.#requests.get(event.id)?.receive(event);
    }

    /** @param {Error} error */
    #fail(error) {
        if (this.hasFailed) return;
        this.#state = "failed";
        this.#isClosing = true;
        for (const request of this.#requests.values()) request.disconnect(error);
        this.#closeInputIfDone();
    }
}

/** @param {string} line */
function parse(line) {
    try {
        return JSON.parse(line);
    } catch {
        return null;
    }
}
