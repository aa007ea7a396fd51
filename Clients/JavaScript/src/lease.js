/** @import { Lease } from "../mod.d.ts" */

/** @param {import("./request.js").Request} request @param {import("./protocol.js").Grant} grant @returns {Lease} */
export function leaseOf(request, grant) {
    const tokens = grant.tokens.map(BigInt);
    const resources = grant.resources ?? [];
    const release = () => request.release();
    return {
        token: tokens[0],
        tokens,
        guardToken: BigInt(grant.guard_tokens[0]),
        resource: resources[0],
        resources,
        get signal() {
            return request.signal;
        },
        get releasePending() {
            return request.isReleasePending;
        },
        check: () => request.check(),
        release,
        [Symbol.asyncDispose]: release,
    };
}
