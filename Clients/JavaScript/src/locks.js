import { onAbort } from "./abort.js";
import { Call } from "./call.js";
import { serveCommand } from "./command.js";
import { LockBusyError, LockError, LockLostError, LocksClosedError } from "./errors.js";
import { leaseOf } from "./lease.js";
import { acquireFields, checkOptions, invalid, OPTION_NAMES, text } from "./protocol.js";
import { Session } from "./session.js";
import { startTimeout } from "./timeout.js";

/** @import { Lease, LockOptions, Locks as DeclaredLocks, Names } from "../mod.d.ts" */
/** @import { Request } from "./request.js" */
/** @template T @typedef {(lease: Lease) => T | PromiseLike<T>} Body */

const TRY_OPTION_NAMES = OPTION_NAMES.filter((name) => name !== "timeoutMs");

let hasWarnedOfURL = false;

/** Documented in mod.d.ts. @implements {DeclaredLocks} */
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
        const call = new Call(names, new Error());
        if (typeof options === "function" && body === undefined) return this.#run(call, names, {}, options);
        if (typeof options === "function" || typeof body !== "function") {
            const usage = "Call withLock(names, body) or withLock(names, options, body), with a function as the body.";
            return Promise.reject(call.name(invalid(usage)));
        }
        return this.#run(call, names, options, body);
    }

    /** @param {Names} names @param {LockOptions} [options] */
    async acquire(names, options) {
        const { lease } = await this.#acquire(new Call(names, new Error()), names, options);
        return lease;
    }

    /** @param {Names} names @param {Omit<LockOptions, "timeoutMs">} options */
    async tryAcquire(names, options = {}) {
        const call = new Call(names, new Error());
        try {
            checkOptions(options, TRY_OPTION_NAMES);
        } catch (error) {
            throw attributed(error, call);
        }
        try {
            const { lease } = await this.#acquire(call, names, { ...options, timeoutMs: 0 });
            return lease;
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

    /**
     * @template T
     * @param {Call} call @param {Names} names @param {LockOptions | undefined} options @param {Body<T>} body
     */
    async #run(call, names, options, body) {
        // The body may wait for nothing but the lease's signal, as a leader does.
        const allowExit = startTimeout(Infinity, () => {});
        try {
            const { request, lease } = await this.#acquire(call, names, options);
            let result;
            try {
                result = await body(lease);
            } catch (error) {
                await releaseAfterFailure(request, call, error);
                throw error;
            }
            await request.release("soon");
            // A listener of the signal may have released first.
            if (request.loss) throw request.loss;
            return result;
        } finally {
            allowExit();
        }
    }

    /** @param {Call} call @param {Names} names @param {LockOptions} options */
    async #acquire(call, names, options = {}) {
        const request = this.#open(call, names, options);
        const { signal } = options;
        const stopListening = signal ? onAbort(signal, () => request.withdraw(signal.reason)) : undefined;
        try {
            const grant = await request.granted;
            // The grant may have waited in the pipe.
            request.check();
            return { request, lease: leaseOf(request, grant) };
        } catch (error) {
            if (request.state === "held") await request.release();
            throw error;
        } finally {
            stopListening?.();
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
 * @param {Request} request @param {Call} call @param {unknown} bodyError
 */
async function releaseAfterFailure(request, call, bodyError) {
    await Promise.allSettled([request.release()]);
    const { loss } = request;
    if (!loss || loss === bodyError) return;
    // A copy, since an AbortError has the loss as its own cause.
    throw call.adopt(new LockLostError(loss.reason, loss.message, { cause: bodyError }));
}
