import { Channel } from "./channel.js";
import { Clock } from "./clock.js";
import { cannotStart, earlyExit, refusal, tooOld, wrongProtocol } from "./command.js";
import { DlockError, LocksClosedError } from "./errors.js";
import { VERSION } from "./protocol.js";
import { ANSWER_MS, Request, WATCH_MS } from "./request.js";
import { clearInterval, setInterval } from "./runtime.js";
import { beforeThreadExit } from "./thread-exit.js";
import { startTimeout } from "./timeout.js";
import { CLIENT_VERSION, isOlder, isVersion } from "./version.js";
import { warnOfZombies } from "./zombies.js";

/** @import { Hello, Outcome, Refusal, RequestEvent, Warning } from "./protocol.js" */
/** @typedef {{onWarning: (message: string) => void}} Listener */

/**
 * One `dlock serve` child process, which holds and renews the locks, and its open requests. The session sends requests
 * as lines of JSON, and routes each event to the request with its id. The child's first event is `hello`.
 *
 * Closing the child's input releases all its locks. So the input stays open until the last request has ended, even
 * after `close` or a failure. A session that has failed is never used again.
 *
 * Nothing is released at the program's exit: work can go on after its last listener. dlock sees the real end.
 *
 * A session closes itself when its listener, which belongs to the `Locks`, is collected. Open requests prevent that.
 */
export class Session {
    /** @type {FinalizationRegistry<Session>} */
    static #byListener = new FinalizationRegistry((session) => session.#beginClosing());

    /** @type {"starting" | "ready" | "failed"} */
    #state = "starting";
    #isClosing = false;
    #isInputOpen = true;
    #command;
    #listener;
    /** Keeps the listener from being collected while a request is open. @type {Listener | undefined} */
    #pinnedListener;
    #channel;
    #lastID = 0;
    /** @type {Map<number, Request>} */
    #requests = new Map();
    /**
     * The requests that wait for `hello`. A request carries the current time, from which dlock computes its deadlines,
     * so sending it during the start would make them earlier.
     * @type {Map<number, () => void>}
     */
    #unsent = new Map();
    #clock = new Clock();
    /** An idle session has no timer, which a test runner would report as a leak. @type {NodeJS.Timeout | undefined} */
    #ticker;
    /** How much suspension of the machine `#clock` had counted at its last report to dlock. */
    #reportedMissed = 0;
    #wasRenewed = false;
    /** All output from before this time has been read. */
    #caughtUpAt = -Infinity;
    #markExited = () => {};
    /** @type {Promise<void>} */
    #exited = new Promise((resolve) => {
        this.#markExited = resolve;
    });
    /** @type {Promise<void> | undefined} */
    #disposed;
    #ignoreThreadExit;

    /** @param {import("./child.d.ts").Command} command @param {Listener} listener */
    constructor(command, listener) {
        this.#command = command;
        this.#listener = new WeakRef(listener);
        warnOfZombies(listener.onWarning);
        try {
            this.#channel = new Channel(command, this.#clock, (event) => this.#receive(event));
        } catch (error) {
            throw cannotStart(command, error);
        }
        this.#ignoreThreadExit = beforeThreadExit(() => {
            if (this.#requests.size === 0) this.close();
        });
        Session.#byListener.register(listener, this, this);
    }

    /** Whether the session takes new requests. */
    get isUsable() {
        return !this.#isClosing;
    }

    get requests() {
        return [...this.#requests.values()];
    }

    /** Delivers waiting events. Listeners of a lease's signal can run meanwhile. */
    refresh() {
        if (this.#state === "ready") this.#channel.refresh();
    }

    /**
     * @param {import("./operations.js").Operation} operation @param {import("./call.js").Call} call
     * @param {string} fields @param {number | undefined} timeoutMs
     */
    open(operation, call, fields, timeoutMs) {
        this.#lastID += 1;
        const id = this.#lastID;
        /** @type {import("./request.js").Link} */
        const link = {
            now: () => this.#clock.now(),
            refresh: () => this.refresh(),
            hasPassed: (deadline) => this.#hasPassed(deadline),
            release: (when, outcome) => this.#release(id, when, outcome),
            forget: () => this.#forget(id),
            warn: (message) => this.#listener.deref()?.onWarning(message),
            startTimeout,
        };
        const request = new Request(link, call, operation);
        request.isSimulated = this.#command.isSimulated === true;
        this.#requests.set(id, request);
        this.#pinnedListener ??= this.#listener.deref();
        this.#ticker ??= setInterval(() => this.#tick(), WATCH_MS).unref();
        const send = () => {
            request.wasSent(timeoutMs);
            const members = [`"op":"${operation.op}"`, `"id":${id}`];
            if (fields !== "") members.push(fields);
            if (operation.isHold) members.push(`"clock":${this.#clock.now() / 1000}`);
            this.#channel.send(`{${members.join(",")}}`);
        };
        if (this.#state === "ready") send();
        else this.#unsent.set(id, send);
        return request;
    }

    /**
     * Fails the requests that still wait, and awaits releases under way. If no hold is left, also awaits dlock's exit.
     */
    async close() {
        this.#beginClosing();
        const { requests } = this;
        for (const request of requests) request.fail(new LocksClosedError());
        // The caller may be the work under a lock, so holds are not awaited.
        const ending = requests.filter((request) => request.state === "ending");
        await Promise.all(ending.map((request) => request.ended));
        if (this.#isInputOpen) return;
        await new Promise((resolve) => {
            const cancel = startTimeout(ANSWER_MS, () => resolve(undefined));
            this.#disposed?.then(cancel).then(resolve);
        });
    }

    /** Takes no more requests, and ends dlock after the last open one. */
    #beginClosing() {
        this.#isClosing = true;
        this.#closeInputIfDone();
    }

    /**
     * Whether a lease's deadline has passed. An unread renewal may move the deadline, so the answer is yes only after
     * the pipe has been emptied, or dlock has failed.
     * @param {() => number} deadline
     */
    #hasPassed(deadline) {
        while (true) {
            const now = this.#clock.now();
            if (now < deadline()) return false;
            if (this.#state === "failed" || this.#caughtUpAt >= deadline()) return true;
            const isSettled = () => now < deadline();
            this.#channel.catchUp(isSettled);
            if (!isSettled()) this.#caughtUpAt = now;
        }
    }

    /** @param {number} id @param {import("./request.js").When} when @param {Outcome | undefined} outcome */
    #release(id, when, outcome) {
        if (this.#state !== "ready") return false;
        const outcomeField = outcome === undefined ? "" : `,"outcome":"${outcome}"`;
        const line = `{"op":"release","id":${id}${outcomeField}}`;
        if (when === "now") this.#channel.send(line);
        else this.#channel.sendSoon(line);
        return true;
    }

    /** @param {number} id */
    #forget(id) {
        this.#requests.delete(id);
        this.#unsent.delete(id);
        if (this.#requests.size > 0) return;
        clearInterval(this.#ticker);
        this.#ticker = undefined;
        this.#pinnedListener = undefined;
        this.#closeInputIfDone();
    }

    /** The open input keeps the locks: through dlock, or after dlock's death through its guard, a helper process. */
    #closeInputIfDone() {
        if (!this.#isClosing || this.#requests.size > 0 || !this.#isInputOpen) return;
        this.#isInputOpen = false;
        this.#ignoreThreadExit();
        Session.#byListener.unregister(this);
        this.#channel.closeInput();
        this.#disposed = this.#exited.then(() => this.#channel.dispose());
    }

    #tick() {
        for (const request of this.#requests.values()) request.watch();
        this.#reportClock();
    }

    /** Deadlines are times on this client's clock, so dlock is told that time after a renewal or a suspension. */
    #reportClock() {
        const now = this.#clock.now();
        const isDue = this.#wasRenewed || this.#clock.missed > this.#reportedMissed;
        if (!isDue || this.#state !== "ready") return;
        this.#wasRenewed = false;
        this.#reportedMissed = this.#clock.missed;
        this.#channel.send(`{"op":"clock","clock":${now / 1000}}`);
    }

    /** @param {import("./channel.js").ChannelEvent} event */
    #receive(event) {
        switch (event.type) {
            case "line":
                this.#receiveLine(event.line);
                return;
            case "end":
                // During the start, the exit code says more.
                if (this.#state === "ready") this.#fail(() => ended(event.cause));
                return;
            case "exit":
                this.#markExited();
                if (this.#state === "ready") this.#fail(() => ended(undefined));
                else this.#fail(() => earlyExit(this.#command, event.status));
                return;
            case "failure":
                this.#markExited();
                if (this.#state === "ready") this.#fail(() => ended(event.cause));
                else this.#fail(() => cannotStart(this.#command, event.cause));
                return;
        }
    }

    /** @param {string} line */
    #receiveLine(line) {
        const event = parse(line);
        if (!event) this.#fail(() => wrongProtocol(this.#command));
        else if (this.#state === "starting") this.#receiveFirstEvent(event);
        else if (this.#state === "ready") this.#route(event);
    }

    /** @param {Hello | Refusal} event */
    #receiveFirstEvent(event) {
        if (event.event === "error") return this.#fail(() => refusal(this.#command, event));
        const isHello = event.protocol === VERSION && isVersion(event.version);
        if (!isHello) return this.#fail(() => wrongProtocol(this.#command));
        if (isOlder(event.version, CLIENT_VERSION)) return this.#fail(() => tooOld(this.#command, event.version));
        this.#state = "ready";
        for (const send of this.#unsent.values()) send();
        this.#unsent.clear();
    }

    /** @param {Warning | RequestEvent & {id: number}} event */
    #route(event) {
        if (event.event === "warning") return this.#listener.deref()?.onWarning(event.message);
        if (event.event === "renewed") this.#wasRenewed = true;
        this.#requests.get(event.id)?.receive(event);
    }

    /** @param {() => import("./errors.js").LockError} makeError Each request needs its own, for its name and stack. */
    #fail(makeError) {
        if (this.#state === "failed") return;
        this.#state = "failed";
        this.#isClosing = true;
        for (const request of this.#requests.values()) request.disconnect(makeError());
        this.#closeInputIfDone();
    }
}

/** @param {unknown} cause */
function ended(cause) {
    if (cause === undefined) return new DlockError("dlock has ended. The next request starts it again.");
    const problem = `The pipe from dlock has failed (${Object(cause).message}).`;
    return new DlockError(`${problem} The next request starts a new dlock.`, { cause });
}

/** @param {string} line */
function parse(line) {
    try {
        return JSON.parse(line);
    } catch {
        return null;
    }
}
