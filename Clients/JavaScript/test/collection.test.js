// @ts-nocheck: tests pass wrong types on purpose.
// What garbage collection does to a `Locks` that the program has dropped.

import assert from "node:assert/strict";
import { DLOCK, IS_DENO, storeTest } from "./support.js";

/**
 * Runs `source` in a program that can force a collection.
 *
 * `collect()` drops an idle `Locks`, and returns when its dlock has ended. So all other garbage has had its turn too.
 * The `onWarning` of that `Locks` refers to it, as a closure in a reloaded module does.
 */
function runWithCollector(store, source) {
    const dlock = store.script(`"${DLOCK}" "$@"; touch "$DLOCK_STORE.ended"`);
    const preamble = `
        const { existsSync, rmSync } = await import("node:fs");
        const { setTimeout: pause } = await import("node:timers/promises");
        const create = () => new Locks("${store.url}", { dlock: "${dlock}", onWarning() {} });

        async function dropIdleLocks() {
            const idle = new Locks("${store.url}-idle", { dlock: "${dlock}", onWarning: () => idle.close() });
            await idle.withLock("a", () => {});
        }

        async function collect() {
            await dropIdleLocks();
            for (let round = 0; !existsSync("${store.url}-idle.ended"); round++) {
                if (round === 3000) throw new Error("The dlock of a dropped Locks still runs.");
                gc();
                await pause(20);
            }
            rmSync("${store.url}-idle.ended");
        }`;
    const flags = IS_DENO ? ["--v8-flags=--expose-gc", "--allow-read", "--allow-write"] : ["--expose-gc"];
    return store.program(`${preamble}\n${source}`, dlock, { flags });
}

storeTest("a dropped Locks ends its process, and one that is kept goes on", async (store) => {
    const source = `
        await locks.withLock("a", () => {});
        await collect();
        await locks.withLock("a", () => console.log(existsSync("${store.url}.ended")));`;
    assert.equal(await runWithCollector(store, source), "false\n");
});

storeTest("a dropped Locks keeps its lease, its wait and its campaign", async (store) => {
    const source = `
        // The stack of a request's call would refer to its Locks.
        Error.stackTraceLimit = 0;
        const lease = await create().acquire("a");
        await create().acquire("forgotten");
        const wait = create().withLock("a", () => "waited");
        const campaign = create().lead("a", () => "led");
        await collect();
        lease.check();
        console.log(await locks.tryAcquire("a"), await locks.tryAcquire("forgotten"));
        await lease.release();
        console.log(await wait, await campaign);`;
    assert.equal(await runWithCollector(store, source), "null null\nwaited led\n");
});
