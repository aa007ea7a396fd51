import { clearTimeout, setTimeout } from "node:timers";
import { DlockError, errorOf, LockLostError, LockReleasedError } from "./errors.js";

/** @import { Deadline, Grant, RequestEvent } from "./protocol.js" */

/**
 * What a request needs of its session.
 * @typedef {object} Link
 * @property {() => number} now
 * @property {(deadline: () => number) => boolean} hasPassed Delivers waiting events, then judges the deadline.
 * @property {() => boolean} release Sends `release`. False if no answer can come.
 * @property {() => void} forget
 * @property {typeof import("./timeout.js").startTimeout} startTimeout
 */

/** How long dlock may take for an answer that is due, and for one that needs a start or a new connection. */
export const ANSWER_MS = 15_000;
export const START_MS = 60_000;

/** Timers do not count a suspension of the machine, so a deadline is tested at least this often. */
const WATCH_MS = 1000;

export function noAnswer() {
    return new DlockError("dlock does not answer. See whether its process is stopped.");
}

/** One id of the protocol, from `acquire` to `ended`. */
export class Request {
    /** @type {"waiting" | "held" | "ending" | "ended"} */
    state = "waiting";
    #link;
    #loss = new AbortController();
    #deadline = Infinity;
    #deadlineReason = "expired";
    /** Each state has at most one timer. */
    #cancelTimer;
    #wasAnswered = true;
    /** @type {(grant: Grant) => void} */
    #grant = () => {};
    /** @type {(error: unknown) => void} */
    #refuse = () => {};
    #markEnded = () => {};
    /** @type {Promise<Grant>} */
    granted = new Promise((resolve, reject) => {
        this.#grant = resolve;
        this.#refuse = reject;
    });
    /** @type {Promise<void>} */
    ended = new Promise((resolve) => {
        this.#markEnded = resolve;
    });

    /** @param {Link} link */
    constructor(link) {
        this.#link = link;
        this.#cancelTimer = link.startTimeout(START_MS, () => this.withdraw(noAnswer()));
    }

    get signal() {
        return this.#loss.signal;
    }

    /** dlock has started, and the wait begins. */
    wasSent(timeoutMs = Infinity) {
        const limitMs = timeoutMs === 0 ? START_MS : timeoutMs + ANSWER_MS;
        this.#cancelTimer();
        this.#cancelTimer = this.#link.startTimeout(limitMs, () => {
            this.withdraw(noAnswer());
            this.#end();
        });
    }

    /** @param {RequestEvent} event */
    receive(event) {
        switch (event.event) {
            case "held":
                if (this.state !== "waiting") return;
                this.state = "held";
                this.#setDeadline(event);
                this.#grant(event);
                return;
            case "renewed":
                if (this.state === "held") this.#setDeadline(event);
                return;
            case "lost":
                this.#loss.abort(new LockLostError(event.reason, event.message));
                return;
            case "ended":
                if (this.state === "waiting") this.#refuse(errorOf(event));
                this.#end();
                if (event.error === "lost") this.#loss.abort(errorOf(event));
                return;
        }
    }

    /** No more events will come. A hold stays open until its release. @param {Error} error What a wait throws. */
    disconnect(error) {
        this.#refuse(error);
        if (this.state !== "held") this.#end();
        this.#loss.abort(new LockLostError("dlock_ended", "The lock is lost: the dlock process has ended."));
    }

    /** Fails a wait. A hold is not affected. @param {unknown} error */
    withdraw(error) {
        if (this.state !== "waiting") return;
        this.#refuse(error);
        this.#beginEnding();
    }

    check() {
        this.#judge();
        this.signal.throwIfAborted();
        if (this.state !== "held") throw new LockReleasedError();
    }

    async release() {
        this.#judge();
        if (this.state !== "held") return this.ended;
        this.#beginEnding();
        await this.ended;
        this.signal.throwIfAborted();
        if (!this.#wasAnswered) throw noAnswer();
    }

    get #isValid() {
        return this.state === "held" && !this.signal.aborted;
    }

    #judge() {
        if (!this.#isValid || !this.#link.hasPassed(() => this.#deadline)) return;
        const reason = this.#deadlineReason;
        this.#loss.abort(new LockLostError(reason, `The lock is lost: its deadline has passed (${reason}).`));
    }

    /** @param {Deadline} event */
    #setDeadline({ deadline, reason }) {
        this.#deadline = (deadline ?? Infinity) * 1000;
        this.#deadlineReason = reason;
        this.#watch();
    }

    #watch() {
        this.#cancelTimer();
        if (this.#deadline === Infinity) return;
        const remainingMs = Math.max(this.#deadline - this.#link.now(), 0);
        const timer = setTimeout(() => {
            this.#judge();
            if (this.#isValid) this.#watch();
        }, Math.min(remainingMs, WATCH_MS));
        timer.unref();
        this.#cancelTimer = () => clearTimeout(timer);
    }

    #beginEnding() {
        this.state = "ending";
        this.#cancelTimer();
        this.#cancelTimer = this.#link.startTimeout(ANSWER_MS, () => {
            this.#wasAnswered = false;
            this.#end();
        });
        const willAnswer = this.#link.release();
        if (!willAnswer) this.#end();
    }

    #end() {
        this.state = "ended";
        this.#cancelTimer();
        this.#link.forget();
        this.#markEnded();
    }
}
