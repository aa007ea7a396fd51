import { DlockError, LockLostError, LockReleasedError } from "./errors.js";
import { ACQUIRE, LEAD } from "./operations.js";
import { requestError } from "./protocol.js";
import { clearTimeout, setTimeout } from "./runtime.js";

/** @import { LockError } from "./errors.js" */
/** @import { Deadline, Ended, Held, Outcome, RequestEvent } from "./protocol.js" */

/** When a line is written. Only a line whose moment the program cannot see may wait. @typedef {"now" | "soon"} When */

/**
 * What a request needs of its session.
 * @typedef {object} Link
 * @property {() => number} now
 * @property {() => void} refresh Delivers waiting events.
 * @property {(deadline: () => number) => boolean} hasPassed Reads waiting renewals before it says yes.
 * @property {(when: When, outcome?: Outcome) => boolean} release Sends `release`. False if no answer can come.
 * @property {() => void} forget
 * @property {(message: string) => void} warn
 * @property {typeof import("./timeout.js").startTimeout} startTimeout
 */

/** How long dlock may take for an answer that is due, and for one that needs a start or a new connection. */
export const ANSWER_MS = 15_000;
export const START_MS = 60_000;

/** How often the session calls `watch`. Timers do not count a suspension of the machine, so one long timer won't do. */
export const WATCH_MS = 1000;

const DEADLINE_PASSED = "The lock is lost: its deadline has passed";
const HELD_TOO_LONG = `${DEADLINE_PASSED} (held_too_long). ` +
    "The work must end a third of holdAtMostMs before that limit, or 5 s before it if that is later.";

function noAnswer() {
    return new DlockError("dlock does not answer. See whether its process is stopped.");
}

/** One id of the protocol, from its request to `ended`. */
export class Request {
    /** @type {"waiting" | "held" | "ending" | "ended"} */
    state = "waiting";
    /** @type {LockLostError | undefined} */
    loss;
    /** Whether the store has not confirmed the release. */
    isReleasePending = false;
    /** Whether a dlock that had started well has ended during the wait. */
    wasCutOff = false;
    /** How the body of a job has ended so far. Other requests have none. @type {Outcome | undefined} */
    outcome;
    /** Whether a test has made the store, or the loss. */
    isSimulated = false;
    /** Whether a body has returned. Its result may be a stream that still uses the signal. */
    keepsSignal = false;
    #wasGranted = false;
    #link;
    #call;
    #operation;
    /** Why the success of a job may not be marked. @type {LockError | undefined} */
    #markError;
    /** Made on demand: it is slow, and many bodies do not need it. @type {AbortController | undefined} */
    #controller;
    /** Whether the work under the lock has been told to stop, since the release follows. */
    #isStopped = false;
    /** Whether `check()` or the signal's `throwIfAborted()` has thrown the loss into the work. */
    #wasLossThrown = false;
    #deadline = Infinity;
    #deadlineReason = "expired";
    /** Each state has at most one timer. */
    #cancelTimer;
    #answerLimitMs = START_MS;
    #isSent = false;
    #wasAnswered = true;
    /** @type {(answer: Held | Ended) => void} */
    #answer = () => {};
    /** @type {(error: unknown) => void} */
    #refuse = () => {};
    #markEnded = () => {};
    /** The grant, or an end that is a result. @type {Promise<Held | Ended>} */
    answer = new Promise((resolve, reject) => {
        this.#answer = resolve;
        this.#refuse = reject;
    });
    /** @type {Promise<void>} */
    ended = new Promise((resolve) => {
        this.#markEnded = resolve;
    });

    /** @param {Link} link @param {import("./call.js").Call} call */
    constructor(link, call, operation = ACQUIRE) {
        this.#link = link;
        this.#call = call;
        this.#operation = operation;
        this.outcome = operation.outcome;
        this.#cancelTimer = link.startTimeout(START_MS, () => this.fail(noAnswer()));
    }

    get isTerm() {
        return this.#operation === LEAD;
    }

    get signal() {
        if (!this.#controller) {
            this.#controller = new AbortController();
            this.#trackThrows(this.#controller.signal);
            this.#abortIfDue();
        }
        return this.#controller.signal;
    }

    /** @param {import("../mod.d.ts").Name} name */
    holds(name) {
        return this.#isValid && this.#call.hasName(name);
    }

    /** dlock has started, and the wait begins. @param {number} [givenTimeoutMs] */
    wasSent(givenTimeoutMs) {
        this.#isSent = true;
        // A request that cannot be granted waits only for the store's answer, as a try does.
        const timeoutMs = givenTimeoutMs ?? (this.#operation.isHold ? Infinity : 0);
        this.#answerLimitMs = timeoutMs === 0 ? START_MS : timeoutMs + ANSWER_MS;
        this.#expectAnswer(this.#answerLimitMs);
    }

    /** @param {number} limitMs */
    #expectAnswer(limitMs) {
        this.#cancelTimer();
        this.#cancelTimer = this.#link.startTimeout(limitMs, () => {
            this.fail(noAnswer());
            this.#end();
        });
    }

    /** @param {RequestEvent} event */
    receive(event) {
        switch (event.event) {
            case "waiting":
                if (this.state === "waiting") this.#expectAnswer(this.#answerLimitMs + event.seconds * 1000);
                return;
            case "held":
                if (this.state !== "waiting") return;
                this.state = "held";
                this.#wasGranted = true;
                this.#setDeadline(event);
                this.#answer(event);
                return;
            case "renewed":
                if (this.state === "held") this.#setDeadline(event);
                return;
            case "lost":
                this.#lose(event.reason, event.message);
                return;
            case "ended":
                if (this.state === "waiting") this.#endWait(event);
                else if (event.error === "not_recorded") this.#markError = this.#call.adopt(requestError(event));
                this.isReleasePending = event.pending === true;
                this.#end();
                if (event.error === "lost") this.#lose(event.reason ?? "unknown", event.message ?? "The lock is lost.");
                return;
        }
    }

    /** No more events will come. A hold stays open until its release. @param {LockError} error What a wait throws. */
    disconnect(error) {
        if (this.state === "waiting") {
            this.wasCutOff = this.#isSent;
            this.#refuse(this.#call.adopt(error));
        }
        if (this.state !== "held") this.#end();
        if (error.cause === undefined) this.#lose("dlock_ended", "The lock is lost: the dlock process has ended.");
        else this.#lose("dlock_ended", "The lock is lost: the pipe from dlock has failed.", { cause: error.cause });
    }

    /** Fails a wait with an error of this package. @param {LockError} error */
    fail(error) {
        if (this.state === "waiting") this.withdraw(this.#call.adopt(error));
    }

    /** Fails a wait. A hold is not affected. @param {unknown} error */
    withdraw(error) {
        if (this.state !== "waiting") return;
        this.#refuse(error);
        this.#beginEnding("now");
    }

    check() {
        if (this.#isValid) this.#link.refresh();
        this.#judge();
        if (this.loss) {
            this.#wasLossThrown = true;
            throw this.loss;
        }
        if (this.state !== "held") throw this.#call.name(new LockReleasedError());
    }

    /** Aborts the signal ahead of a release, for work that may still run. */
    stopWork() {
        // If the deadline has passed, the loss is the better reason.
        this.#judge();
        this.#isStopped = true;
        this.#abortIfDue();
    }

    /** The release that the program asks for. It may have work that still runs. */
    stopAndRelease() {
        if (!this.keepsSignal) this.stopWork();
        return this.release();
    }

    /** The release of `await using`. Repeating a loss that is in flight would give the caller a SuppressedError. */
    async dispose() {
        try {
            await this.stopAndRelease();
        } catch (error) {
            if (error !== this.loss || !this.#wasLossThrown) throw error;
        }
    }

    /** @param {When} when */
    async release(when = "now") {
        this.#judge();
        if (this.state !== "held") return this.ended;
        this.#beginEnding(when);
        await this.ended;
        // It says more than the loss that may have caused it: the work is done.
        if (this.#markError) throw this.#markError;
        if (this.loss) throw this.loss;
        if (!this.#wasAnswered) throw this.#call.adopt(noAnswer());
    }

    /** Aborts the signal if the deadline has passed. */
    watch() {
        this.#judge();
        if (this.#isValid) this.#watchIfNear();
    }

    get #isValid() {
        return this.state === "held" && !this.loss;
    }

    /** @param {Ended} event */
    #endWait(event) {
        if (this.#operation.isResult?.(event)) this.#answer(event);
        else this.#refuse(this.#call.adopt(requestError(event)));
    }

    #judge() {
        if (!this.#isValid) return;
        // An event that ends the hold also ends the wait for a renewal.
        if (!this.#link.hasPassed(() => this.#isValid ? this.#deadline : Infinity)) return;
        const reason = this.#deadlineReason;
        this.#lose(reason, reason === "held_too_long" ? HELD_TOO_LONG : `${DEADLINE_PASSED} (${reason}).`);
    }

    /** The first loss is final. @param {string} reason @param {string} message @param {ErrorOptions} [options] */
    #lose(reason, message, options) {
        if (this.loss) return;
        this.loss = this.#call.adopt(new LockLostError(reason, message, options));
        this.#abortIfDue();
        // The program may catch the error, and leave no trace of it.
        const subject = this.isTerm ? "The leadership of" : "The lock";
        if (this.#wasGranted) this.#link.warn(`${subject} ${this.#call.quotedNames} was lost (${reason}).`);
    }

    /** The signal keeps its first reason. */
    #abortIfDue() {
        if (this.loss) this.#controller?.abort(this.loss);
        else if (this.#isStopped) this.#controller?.abort(this.#call.adopt(new LockReleasedError()));
    }

    /** Makes `throwIfAborted()` count as `check()` does, for `dispose`. @param {AbortSignal} signal */
    #trackThrows(signal) {
        const throwIfAborted = () => {
            if (!signal.aborted) return;
            this.#wasLossThrown ||= signal.reason === this.loss;
            throw signal.reason;
        };
        Object.defineProperty(signal, "throwIfAborted", { value: throwIfAborted, writable: true, configurable: true });
    }

    /** @param {Deadline} event */
    #setDeadline({ deadline, reason }) {
        this.#deadline = (deadline ?? Infinity) * 1000;
        this.#deadlineReason = reason;
        this.#watchIfNear();
    }

    /** Most holds end long before their deadline, and need no timer. */
    #watchIfNear() {
        this.#cancelTimer();
        const remainingMs = Math.max(this.#deadline - this.#link.now(), 0);
        if (remainingMs > 2 * WATCH_MS) return;
        const timer = setTimeout(() => this.watch(), remainingMs);
        timer.unref();
        this.#cancelTimer = () => clearTimeout(timer);
    }

    /** dlock retries the mark of a job while the lease lasts, before it answers the release. */
    get #recordingMs() {
        if (this.outcome === undefined || this.#deadline === Infinity) return 0;
        return Math.max(this.#deadline - this.#link.now(), 0);
    }

    /** @param {When} when */
    #beginEnding(when) {
        this.state = "ending";
        this.#cancelTimer();
        this.#cancelTimer = this.#link.startTimeout(ANSWER_MS + this.#recordingMs, () => {
            this.#wasAnswered = false;
            this.#end();
        });
        const willAnswer = this.#link.release(when, this.outcome);
        if (!willAnswer) this.#end();
    }

    #end() {
        this.state = "ended";
        this.#cancelTimer();
        this.#link.forget();
        this.#markEnded();
    }
}
