import { serveCommand } from "./command.js";
import { LockBusyError, LockLostError, LocksClosedError } from "./errors.js";
import { acquireFields, checkOptions, invalid, OPTION_NAMES, text } from "./protocol.js";
import { Session } from "./session.js";
import { startTimeout } from "./timeout.js";

/** @import { Lease, LockOptions, Locks as DeclaredLocks, Names } from "../mod.d.ts" */
/** @template T @typedef {(lease: Lease) => T | PromiseLike<T>} Body */

const TRY_OPTION_NAMES = OPTION_NAMES.filter((name) => name !== "timeoutMs");

/** Documented in mod.d.ts. @implements {DeclaredLocks} */
export class Locks {
    #command;
    #isClosed = false;
    /** @type {Session | undefined} */
    #session;

    /** @param {string} [url] @param {{dlock?: string}} options */
    constructor(url, options = {}) {
        checkOptions(options, ["dlock"]);
        const store = setting(url, "The store's URL");
        const dlock = setting(options.dlock, "The option dlock");
        this.#command = serveCommand(store, dlock);
    }

    /**
     * @template T
     * @param {Names} names @param {LockOptions | Body<T>} [options] @param {Body<T>} [body]
     * @returns {Promise<T>}
     */
    async withLock(names, options, body) {
        if (typeof options === "function" && body === undefined) return this.withLock(names, {}, options);
        if (typeof options === "function" || typeof body !== "function") {
            throw invalid("Call withLock(names, body) or withLock(names, options, body), with a function as the body.");
        }
        const lease = await this.acquire(names, options);
        // The body may wait for nothing but the lease's signal, as a leader does.
        const allowExit = startTimeout(Infinity, () => {});
        let result;
        try {
            result = await body(lease);
        } catch (error) {
            await releaseAfterFailure(lease, error);
            throw error;
        } finally {
            allowExit();
        }
        await lease.release();
        // A listener of the signal may have released first.
        lease.signal.throwIfAborted();
        return result;
    }

    /** @param {Names} names @param {LockOptions} options */
    async acquire(names, options = {}) {
        checkOptions(options, OPTION_NAMES);
        const { signal, ...rest } = options;
        if (signal !== undefined && !(signal instanceof AbortSignal)) throw invalid("signal must be an AbortSignal.");
        const fields = acquireFields(names, rest);
        this.#session?.drain();
        signal?.throwIfAborted();
        const request = this.#liveSession().open(fields, rest.timeoutMs);
        const cancel = () => request.withdraw(signal?.reason);
        signal?.addEventListener("abort", cancel);
        try {
            const grant = await request.granted;
            // The grant may have waited in the pipe.
            request.check();
            return leaseOf(request, grant);
        } catch (error) {
            if (request.state === "held") await request.release();
            throw error;
        } finally {
            signal?.removeEventListener("abort", cancel);
        }
    }

    /** @param {Names} names @param {Omit<LockOptions, "timeoutMs">} options */
    async tryAcquire(names, options = {}) {
        checkOptions(options, TRY_OPTION_NAMES);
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

    #liveSession() {
        if (this.#isClosed) throw new LocksClosedError();
        if (!this.#session || this.#session.hasFailed) {
            this.#session = new Session(this.#command);
        }
        return this.#session;
    }
}

/** @param {string | undefined} value @param {string} name */
function setting(value, name) {
    if (value === undefined) return undefined;
    if (value === "") throw invalid(`${name} is empty. Leave it out to use the default.`);
    if (text(value, name).includes("\0")) throw invalid(`${name} must not have a NUL character.`);
    return value;
}

/** @param {import("./request.js").Request} request @param {import("./protocol.js").Grant} grant @returns {Lease} */
function leaseOf(request, grant) {
    const tokens = grant.tokens.map(BigInt);
    const resources = grant.resources ?? [];
    const release = () => request.release();
    return {
        token: tokens[0],
        tokens,
        guardToken: BigInt(grant.guard_tokens[0]),
        resource: resources[0],
        resources,
        signal: request.signal,
        check: () => request.check(),
        release,
        [Symbol.asyncDispose]: release,
    };
}

/**
 * Throws only for a loss, which matters more than the body's error and often explains it.
 * @param {Lease} lease @param {unknown} bodyError
 */
async function releaseAfterFailure(lease, bodyError) {
    await Promise.allSettled([lease.release()]);
    const loss = lease.signal.reason;
    if (!loss || loss === bodyError) return;
    // A copy, since an AbortError has the loss as its own cause.
    const error = new LockLostError(loss.reason, loss.message);
    error.cause = bodyError;
    throw error;
}
