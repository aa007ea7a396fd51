// The test kit. The store and its rules are in `dlock serve --simulate`; this file only sends it requests.

import { checkOptions, invalid, secondsSince1970 } from "./protocol.js";
import { ISOLATE } from "./testing.js";

/** @import { Duration, IsolatedOptions, Name, SimulatedStore as DeclaredSimulatedStore } from "../mod.d.ts" */

/**
 * What a `Locks` lends to the kit.
 * @typedef {object} Isolation
 * @property {(fields: Record<string, unknown>, name?: Name) => Promise<void>} simulate
 * @property {() => Promise<void>} end
 */

const SECONDS_BY_UNIT = { days: 86_400, hours: 3600, minutes: 60, seconds: 1 };

/** Documented in mod.d.ts. @param {import("./locks.js").Locks} locks @param {IsolatedOptions} options */
export async function isolated(locks, options = {}) {
    if (!(ISOLATE in Object(locks))) throw invalid("Call isolated(locks), with a Locks.");
    checkOptions(options, ["now"]);
    const { now } = options;
    // Without a date the request changes nothing, but shows at once whether dlock can start.
    const start = now === undefined ? { advance_seconds: 0 } : { time_seconds: secondsSince1970(now, "now") };
    const isolation = locks[ISOLATE]();
    try {
        await isolation.simulate(start);
    } catch (error) {
        await isolation.end();
        throw error;
    }
    return new SimulatedStore(isolation);
}

/** @implements {DeclaredSimulatedStore} */
class SimulatedStore {
    #isolation;

    /** @param {Isolation} isolation */
    constructor(isolation) {
        this.#isolation = isolation;
    }

    /** @param {Duration} duration */
    async advance(duration) {
        await this.#isolation.simulate({ advance_seconds: secondsOf(duration) });
    }

    /** @param {Name} name */
    busy(name) {
        return this.#isolation.simulate({ action: "busy" }, name);
    }

    /** @param {Name} name */
    free(name) {
        return this.#isolation.simulate({ action: "free" }, name);
    }

    /** @param {Name} name */
    lose(name) {
        return this.#isolation.simulate({ action: "lose" }, name);
    }

    close() {
        return this.#isolation.end();
    }

    [Symbol.asyncDispose]() {
        return this.close();
    }
}

/** @param {Duration} duration */
function secondsOf(duration) {
    if (typeof duration !== "object") throw invalid("Call advance with units, such as advance({ days: 1 }).");
    checkOptions(duration, Object.keys(SECONDS_BY_UNIT));
    let total = 0;
    for (const [unit, seconds] of Object.entries(SECONDS_BY_UNIT)) {
        const count = Reflect.get(duration, unit) ?? 0;
        if (!Number.isFinite(count) || count < 0) throw invalid(`${unit} must be a finite number, 0 or more.`);
        total += count * seconds;
    }
    return total;
}
