import { invalid, lockName } from "./protocol.js";
import { quoted } from "./warnings.js";

/** The key of the method of `Locks` that lists its open requests. It is the same in every copy of this package. */
export const GET_REQUESTS = Symbol.for("swift-distributed-locks.getRequests");

/** The key of the method of `Locks` that gives it the store of the test kit. */
export const ISOLATE = Symbol.for("swift-distributed-locks.isolate");

/** Documented in mod.d.ts. @param {import("./locks.js").Locks} locks @param {import("../mod.d.ts").Name} name */
export function simulateLoss(locks, name) {
    if (!(GET_REQUESTS in Object(locks))) throw invalid("Call simulateLoss(locks, name), with a Locks.");
    lockName(name);
    const holds = locks[GET_REQUESTS]().filter((request) => request.holds(name));
    if (holds.length === 0) {
        throw invalid(`These Locks do not hold ${quoted(name)}. Call simulateLoss after the work has begun.`);
    }
    const message = "The lock is lost: simulateLoss has revoked it.";
    for (const request of holds) {
        request.isSimulated = true;
        request.receive({ event: "lost", reason: "revoked", message });
    }
}
