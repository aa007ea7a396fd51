import { onAbort } from "./abort.js";
import { Call } from "./call.js";
import { serveCommand } from "./command.js";
import { LockBusyError, LockError, LockLostError, LocksClosedError } from "./errors.js";
import { leaseOf, lossOf, releaseSoon } from "./lease.js";
import { acquireFields, checkOptions, invalid, OPTION_NAMES, text } from "./protocol.js";
import { Session } from "./session.js";
import { startTimeout } from "./timeout.js";

/** @import { Lease, LockOptions, Locks as DeclaredLocks, Names } from "../mod.d.ts" */
/** @template T @typedef {(lease: Lease) => T | PromiseLike<T>} Body */

const TRY_OPTION_NAMES = OPTION_NAMES.filter((name) => name !== "timeoutMs");

let hasWarnedOfURL = false;

/**
 * Documented in mod.d.ts. All requests go through `acquire`, which a subclass may override to change the names.
 * @implements {DeclaredLocks}
 */
export class Locks {
    #command;
    /** An explicit `undefined` is usually a variable that is not set. */
    #isURLUndefined;
    #isClosed = false;
    /** @type {Session | undefined} */
    #session;

    /** @param {string | URL} [url] @param {{dlock?: string}} options */
    constructor(url, options = {}) {
        checkOptions(options, ["dlock"]);
        const store = setting(url instanceof URL ? url.href : url, "The store's URL");
        const dlock = setting(options.dlock, "The option dlock");
        this.#command = serveCommand(store, dlock);
        this.#isURLUndefined = arguments.length > 0 && url === undefined;
    }

    /**
     * @template T
     * @param {Names} names @param {LockOptions | Body<T>} [options] @param {Body<T>} [body]
     * @returns {Promise<T>}
     */
    withLock(names, options, body) {
        if (typeof options === "function" && body === undefined) return this.#run(names, {}, options);
        if (typeof options === "function" || typeof body !== "function") {
            const usage = "Call withLock(names, body) or withLock(names, options, body), with a function as the body.";
            return Promise.reject(new Call(names, new Error()).adopt(invalid(usage)));
        }
        return this.#run(names, options, body);
    }

    /** @param {Names} names @param {LockOptions} options */
    async acquire(names, options = {}) {
        const request = this.#open(new Call(names, new Error()), names, options);
        const { signal } = options;
        const stopListening = signal ? onAbort(signal, () => request.withdraw(signal.reason)) : undefined;
        try {
            const grant = await request.granted;
            // The grant may have waited in the pipe.
            request.check();
            return leaseOf(request, grant);
        } catch (error) {
            if (request.state === "held") await request.release();
            throw error;
        } finally {
            stopListening?.();
        }
    }

    /** @param {Names} names @param {Omit<LockOptions, "timeoutMs">} options */
    async tryAcquire(names, options = {}) {
        try {
            checkOptions(options, TRY_OPTION_NAMES);
        } catch (error) {
            throw attributed(error, new Call(names, new Error()));
        }
        try {
            return await this.acquire(names, { ...options, timeoutMs: 0 });
        } catch (error) {
            if (error instanceof LockBusyError) return null;
            throw error;
        }
    }

    async close() {
        this.#isClosed = true;
        await this.#session?.close();
    }

    [Symbol.asyncDispose]() {
        return this.close();
    }

    /** @template T @param {Names} names @param {LockOptions | undefined} options @param {Body<T>} body */
    async #run(names, options, body) {
        // The body may wait for nothing but the lease's signal, as a leader does.
        const allowExit = startTimeout(Infinity, () => {});
        try {
            const lease = await this.acquire(names, options);
            let result;
            try {
                result = await body(lease);
            } catch (error) {
                await releaseAfterFailure(lease, error);
                throw error;
            }
            await releaseSoon(lease);
            // A listener of the signal may have released first.
            const loss = lossOf(lease);
            if (loss) throw loss;
            return result;
        } finally {
            allowExit();
        }
    }

    /** @param {Call} call @param {Names} names @param {LockOptions} options */
    #open(call, names, options) {
        let fields;
        try {
            checkOptions(options, OPTION_NAMES);
            fields = acquireFields(names, options);
        } catch (error) {
            throw attributed(error, call);
        }
        // dlock may have died while the event loop was blocked.
        this.#session?.refresh();
        options.signal?.throwIfAborted();
        return this.#liveSession(call).open(call, fields, options.timeoutMs);
    }

    /** @param {Call} call */
    #liveSession(call) {
        if (this.#isClosed) throw call.adopt(new LocksClosedError());
        if (this.#session?.isUsable) return this.#session;
        try {
            this.#session = new Session(this.#command, (hello) => this.#greet(hello));
        } catch (error) {
            throw attributed(error, call);
        }
        return this.#session;
    }

    /** @param {import("./protocol.js").Hello} hello */
    #greet(hello) {
        if (!this.#isURLUndefined || !hello.default_store || hasWarnedOfURL) return;
        hasWarnedOfURL = true;
        console.warn(
            "swift-distributed-locks: the URL given to new Locks is undefined, so the locks are in local files, and " +
                "do not exclude other hosts. Pass a URL or a folder, or set DLOCK_STORE.",
        );
    }
}

/** @param {string | undefined} value @param {string} name */
function setting(value, name) {
    if (value === undefined) return undefined;
    if (value === "") throw invalid(`${name} is empty. Leave it out to use the default.`);
    if (text(value, name).includes("\0")) throw invalid(`${name} must not have a NUL character.`);
    return value;
}

/** @param {unknown} error @param {Call} call */
function attributed(error, call) {
    return error instanceof LockError ? call.adopt(error) : error;
}

/**
 * Throws only for a loss, which matters more than the body's error and often explains it.
 * @param {Lease} lease @param {unknown} bodyError
 */
async function releaseAfterFailure(lease, bodyError) {
    await Promise.allSettled([lease.release()]);
    const loss = lossOf(lease);
    if (!loss || loss === bodyError) return;
    // A copy, since an AbortError has the loss as its own cause.
    const copy = new LockLostError(loss.reason, loss.message, { cause: bodyError });
    copy.lockName = loss.lockName;
    copy.stack = loss.stack;
    throw copy;
}
