import { Call } from "./call.js";
import { serveCommand, simulating } from "./command.js";
import { Connection } from "./connection.js";
import { leadUntilDone } from "./election.js";
import { encloses, insideLock } from "./enclosure.js";
import { LockBusyError, LockError } from "./errors.js";
import { eventsTo, observe } from "./events.js";
import { runIfDue } from "./job.js";
import { leaseOf, requestOf } from "./lease.js";
import { ACQUIRE, CONNECT, HISTORY, LEAD, PERIOD_JOB, RERUN, simulation, SLOT_JOB, STATUS } from "./operations.js";
import { checkOptions, invalid, requestFields, text } from "./protocol.js";
import { answerTo, runAndRelease } from "./scope.js";
import { recordOf, statusOf } from "./status.js";
import { GET_REQUESTS, ISOLATE } from "./testing.js";
import { keepingAlive } from "./timeout.js";
import { quoted, warningsTo } from "./warnings.js";

/** @import { ConnectOptions, LeadOptions, Lease, LockOptions, LocksOptions, Name, Names } from "../mod.d.ts" */
/** @import { Locks as DeclaredLocks, PeriodOptions, PeriodRun, SlotOptions, StatusOptions } from "../mod.d.ts" */
/** @import { RerunOptions } from "../mod.d.ts" */
/** @import { Operation } from "./operations.js" */
/** @import { Ended, Held } from "./protocol.js" */
/** @template T @typedef {(lease: Lease) => T | PromiseLike<T>} Body */

const TRY_OPTION_NAMES = ACQUIRE.options.filter((name) => name !== "timeoutMs");

/**
 * The entry point of the package: the locks of one store (a folder or a server). mod.d.ts documents the API.
 *
 * Each method checks its arguments, and opens a request in the `Session`: the `dlock serve` child process that holds
 * the locks. The first request starts that process, and so does the next one after its death. A `Call` records the
 * caller's stack for errors that arise later.
 *
 * `withLock` and `tryAcquire` go through `acquire`, which a subclass may override to change the names. The other
 * methods make other requests, and do not go through it.
 * @implements {DeclaredLocks}
 */
export class Locks {
    /** The test kit replaces it for a while. */
    #connection;
    #report;
    #warn;
    /**
     * An idle session refers to this only weakly, so that a `Locks` that the program has dropped can be collected.
     * @type {import("./session.js").Listener}
     */
    #listener = { onWarning: (message) => this.#warn(message) };
    /**
     * The methods for which `#warnOfSubclass` has warned.
     * @type {Set<string>}
     */
    #warnedMethods = new Set();

    /** @param {string | URL} [url] @param {LocksOptions} options */
    constructor(url, options = {}) {
        checkOptions(options, ["dlock", "onEvent", "onWarning"]);
        const store = setting(url instanceof URL ? url.href : url, "The store's URL");
        const dlock = setting(options.dlock, "The option dlock");
        const onEvent = callback(options.onEvent, "onEvent");
        const onWarning = callback(options.onWarning, "onWarning");
        this.#warn = warningsTo(onWarning);
        this.#report = onEvent && eventsTo(onEvent, this.#warn);
        const command = serveCommand(store, { program: dlock, sendsWarnings: onWarning !== undefined });
        this.#connection = new Connection(command, this.#listener);
    }

    /**
     * @template T
     * @param {Names} names @param {LockOptions | Body<T>} [options] @param {Body<T>} [body]
     * @returns {Promise<T>}
     */
    withLock(names, options, body) {
        if (typeof options === "function" && body === undefined) return this.#run(names, {}, options);
        if (typeof options === "function" || typeof body !== "function") {
            return wrongCall(names, "withLock(names, body) or withLock(names, options, body)");
        }
        return this.#run(names, options, body);
    }

    /** @param {Names} names @param {LockOptions} options */
    async acquire(names, options = {}) {
        const request = this.#open(ACQUIRE, new Call(names, new Error()), names, options);
        try {
            const grant = /** @type {Held} */ (await answerTo(request, options.signal));
            // The grant may have waited in the pipe for so long that the lease is already lost.
            request.check();
            return leaseOf(request, grant);
        } catch (error) {
            if (request.state === "held") await request.release();
            throw error;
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

    /**
     * @template T
     * @param {Name} name @param {PeriodOptions | SlotOptions} options
     * @param {(run: PeriodRun) => T | PromiseLike<T>} body
     */
    once(name, options, body) {
        if (typeof body !== "function") return wrongCall(name, "once(name, options, body)");
        this.#warnOfSubclass("once");
        return this.#runJob(options?.slot === undefined ? PERIOD_JOB : SLOT_JOB, name, options, body);
    }

    /**
     * @template T
     * @param {Name} name @param {RerunOptions | SlotOptions} options
     * @param {(run: PeriodRun) => T | PromiseLike<T>} body
     */
    async rerun(name, options, body) {
        if (typeof body !== "function") return wrongCall(name, "rerun(name, options, body)");
        this.#warnOfSubclass("rerun");
        const { value } = await this.#runJob(RERUN, name, options, body);
        return /** @type {T} */ (value);
    }

    /**
     * @template T
     * @param {Name} name @param {LeadOptions | Body<T>} options @param {Body<T>} [body]
     * @returns {Promise<T>}
     */
    lead(name, options = {}, body) {
        if (typeof options === "function" && body === undefined) return this.#lead(name, {}, options);
        if (typeof options === "function" || typeof body !== "function") {
            return wrongCall(name, "lead(name, body) or lead(name, options, body)");
        }
        return this.#lead(name, options, body);
    }

    /** @param {Name} name @param {StatusOptions} options */
    async status(name, options = {}) {
        this.#warnOfSubclass("status");
        const request = this.#open(STATUS, new Call(name, new Error()), name, options);
        const answer = /** @type {Required<Ended>} */ (await answerTo(request, options.signal));
        return statusOf(answer.status);
    }

    /** @param {Name} name @param {StatusOptions} options */
    async history(name, options = {}) {
        this.#warnOfSubclass("history");
        const request = this.#open(HISTORY, new Call(name, new Error()), name, options);
        const answer = /** @type {Required<Ended>} */ (await answerTo(request, options.signal));
        return answer.history.map(recordOf);
    }

    /** @param {ConnectOptions} options */
    async connect(options = {}) {
        // dlock reads a missing timeout as its default, so it cannot be told to wait without a limit.
        if (options?.timeoutMs === Infinity) throw invalid("The timeoutMs of connect() must be finite.");
        const request = this.#open(CONNECT, new Call(undefined, new Error()), undefined, options);
        await answerTo(request, options.signal);
    }

    close() {
        return this.#connection.close();
    }

    [Symbol.asyncDispose]() {
        return this.close();
    }

    [GET_REQUESTS]() {
        return this.#connection.requests;
    }

    /** @returns {import("./simulated-store.js").Isolation} */
    [ISOLATE]() {
        const original = this.#connection;
        if (original.command.isSimulated) {
            throw invalid("These Locks are isolated already. Close that store first, and run their tests in turn.");
        }
        if (original.requests.length > 0) {
            throw invalid("These Locks have open requests on their own store. Call isolated before the work begins.");
        }
        const connection = new Connection(simulating(original.command), this.#listener);
        this.#connection = connection;
        return {
            simulate: async (fields, name) => {
                await this.#open(simulation(fields), new Call(name, new Error()), name, {}, connection).answer;
            },
            end: () => {
                if (this.#connection === connection) this.#connection = original;
                return connection.close();
            },
        };
    }

    /** @template T @param {Names} names @param {LockOptions | undefined} options @param {Body<T>} body */
    #run(names, options, body) {
        return keepingAlive(async () => {
            const lease = await this.acquire(names, options);
            return runAndRelease(lease, () => insideLock(requestOf(lease), () => body(lease)));
        });
    }

    /**
     * @template T
     * @param {Operation} operation @param {Name} name @param {import("./protocol.js").Options} options
     * @param {(run: PeriodRun) => T | PromiseLike<T>} body
     */
    #runJob(operation, name, options, body) {
        return keepingAlive(() => {
            const request = this.#open(operation, new Call(name, new Error()), name, options);
            return runIfDue(request, { name, signal: options.signal, warn: this.#warn }, body);
        });
    }

    /** @template T @param {Name} name @param {LeadOptions} options @param {Body<T>} body */
    #lead(name, options, body) {
        this.#warnOfSubclass("lead");
        const call = new Call(name, new Error());
        // A campaign that has begun in a test must not go on in the real store.
        const connection = this.#connection;
        const campaign = () => this.#open(LEAD, call, name, options, connection);
        const election = { name, call, options, closing: connection.closing, warn: this.#warn };
        return keepingAlive(() => leadUntilDone(campaign, election, body));
    }

    /**
     * @param {Operation} operation @param {Call} call
     * @param {Names | undefined} names @param {import("./protocol.js").Options} options
     */
    #open(operation, call, names, options, connection = this.#connection) {
        let fields;
        try {
            fields = requestFields(operation, names, options);
            if (operation.op === "once") this.#refuseJobInOwnLock(/** @type {Name} */ (names));
        } catch (error) {
            throw attributed(error, call);
        }
        // dlock may have died while the event loop was blocked.
        connection.session?.refresh();
        const { signal, timeoutMs } = options;
        signal?.throwIfAborted();
        let request;
        try {
            request = connection.liveSession().open(operation, call, fields, timeoutMs);
        } catch (error) {
            throw attributed(error, call);
        }
        const { kind } = operation;
        if (this.#report && kind) observe(request, this.#report, { kind, names: names ?? [], signal });
        return request;
    }

    /** A leader often starts its jobs elsewhere, so its term counts for the whole program. @param {Name} name */
    #refuseJobInOwnLock(name) {
        const blocker = this.#connection.requests.find((each) => (each.isTerm || encloses(each)) && each.holds(name));
        if (blocker === undefined) return;
        const holder = blocker.isTerm ? "this process leads an election" : "an enclosing body holds the lock";
        throw invalid(
            `The job ${quoted(name)} cannot run, since ${holder} of that name. Give the job a name of its own.`,
        );
    }

    /**
     * Warns once if a subclass overrides `acquire` but not `method`. If `acquire` adds a tenant's prefix to the names,
     * all tenants would share one job or election.
     * @param {"once" | "rerun" | "lead" | "status" | "history"} method
     */
    #warnOfSubclass(method) {
        const subclass = Object.getPrototypeOf(this);
        const isBypassed = subclass.acquire !== Locks.prototype.acquire && subclass[method] === Locks.prototype[method];
        if (!isBypassed || this.#warnedMethods.has(method)) return;
        this.#warnedMethods.add(method);
        this.#warn(
            `A subclass of Locks overrides acquire(), but ${method}() does not call it, and uses the name as given. ` +
                `Override ${method}() too.`,
        );
    }
}

/** @param {string | undefined} value @param {string} name */
function setting(value, name) {
    if (value === undefined) return undefined;
    if (value === "") throw invalid(`${name} is empty. Give it a value, or leave it out.`);
    if (text(value, name).includes("\0")) throw invalid(`${name} must not have a NUL character.`);
    return value;
}

/** @template {Function} F @param {F | undefined} value @param {string} name */
function callback(value, name) {
    if (value !== undefined && typeof value !== "function") throw invalid(`The option ${name} must be a function.`);
    return value;
}

/** Gives a `LockError` the lock's name and the caller's stack. @param {unknown} error @param {Call} call */
function attributed(error, call) {
    return error instanceof LockError ? call.adopt(error) : error;
}

/** @param {Names} names @param {string} forms @returns {Promise<never>} */
function wrongCall(names, forms) {
    const error = invalid(`Call ${forms}, with a function as the body.`);
    return Promise.reject(new Call(names, new Error()).adopt(error));
}
