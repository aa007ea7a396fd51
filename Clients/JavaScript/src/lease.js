/** @import { Lease } from "../mod.d.ts" */

/** @param {import("./request.js").Request} request @param {import("./protocol.js").Grant} grant */
export function leaseOf(request, grant) {
    return /** @type {Lease} */ (/** @type {unknown} */ (new HeldLease(request, grant)));
}

/** Documented as `Lease` in mod.d.ts. Its members are own properties, so that `{ ...lease }` has them. */
class HeldLease {
    #request;

    /** All leases share this getter. One for each, as in an object literal, is slow in V8. */
    static #SIGNAL = {
        enumerable: true,
        /** @this {HeldLease} */
        get() {
            return this.#request.signal;
        },
    };

    /** @param {import("./request.js").Request} request @param {import("./protocol.js").Grant} grant */
    constructor(request, grant) {
        this.#request = request;
        this.tokens = grant.tokens.map(BigInt);
        this.token = this.tokens[0];
        this.guardToken = BigInt(grant.guard_tokens[0]);
        this.resources = grant.resources ?? [];
        this.resource = this.resources[0];
        this.check = () => request.check();
        this.release = () => request.release();
        this[Symbol.asyncDispose] = this.release;
        Object.defineProperty(this, "signal", HeldLease.#SIGNAL);
    }

    get releasePending() {
        return this.#request.isReleasePending;
    }
}
