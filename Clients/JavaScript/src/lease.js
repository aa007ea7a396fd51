import { LockReleasedError } from "./errors.js";

/** @import { Lease } from "../mod.d.ts" */
/** @import { LockLostError } from "./errors.js" */

/** The getters cannot read a private field, since their `this` may be a proxy of the lease, or inherit from it. */
const GET_REQUEST = Symbol("getRequest");

/** @param {import("./request.js").Request} request @param {import("./protocol.js").Grant} grant */
export function leaseOf(request, grant) {
    return /** @type {Lease} */ (/** @type {unknown} */ (new HeldLease(request, grant)));
}

/** Releases at the end of `withLock`. A subclass's `acquire` may have made its own lease. @param {Lease} lease */
export function releaseSoon(lease) {
    const request = requestOf(lease);
    if (request) request.keepsSignal = true;
    return lease instanceof HeldLease ? lease[GET_REQUEST]().release("soon") : lease.release();
}

/** Aborts the lease's signal, since the release follows. @param {Lease} lease */
export function stopWork(lease) {
    requestOf(lease)?.stopWork();
}

/** Avoids making the signal, which is slow. @param {Lease} lease @returns {LockLostError | undefined} */
export function lossOf(lease) {
    if (lease instanceof HeldLease) return lease[GET_REQUEST]().loss;
    const { reason } = lease.signal;
    return reason instanceof LockReleasedError ? requestOf(lease)?.loss : reason;
}

/** A copy such as `{ ...lease }` has the request too. One that a subclass has built may not. @param {Lease} lease */
export function requestOf(lease) {
    return /** @type {Partial<HeldLease>} */ (/** @type {unknown} */ (lease))[GET_REQUEST]?.();
}

/** Documented as `Lease` in mod.d.ts. `{ ...lease }` has all members but `releasePending`, which changes. */
class HeldLease {
    /** @type {() => import("./request.js").Request} */
    [GET_REQUEST];

    /** All leases share this getter. One for each, as in an object literal, is slow in V8. */
    static #SIGNAL = {
        enumerable: true,
        /** @this {HeldLease} */
        get() {
            return this[GET_REQUEST]().signal;
        },
    };

    /** @param {import("./request.js").Request} request @param {import("./protocol.js").Grant} grant */
    constructor(request, grant) {
        this[GET_REQUEST] = () => request;
        this.tokens = grant.tokens.map(BigInt);
        this.token = this.tokens[0];
        this.guardToken = BigInt(grant.guard_tokens[0]);
        this.resources = grant.resources ?? [];
        this.resource = this.resources[0];
        this.check = () => request.check();
        this.release = () => request.stopAndRelease();
        this[Symbol.asyncDispose] = () => request.dispose();
        Object.defineProperty(this, "signal", HeldLease.#SIGNAL);
    }

    get releasePending() {
        return this[GET_REQUEST]().isReleasePending;
    }
}
