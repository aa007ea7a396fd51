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
    // A dlock outlives the program. If it created a file at its end, the removal of the test's folder could fail.
    const dlock = store.script(`touch "$DLOCK_STORE.runs"; "${DLOCK}" "$@"; rm -f "$DLOCK_STORE.runs"`);
    const preamble = `
        const { existsSync } = await import("node:fs");
        const { setTimeout: pause } = await import("node:timers/promises");
        const create = () => new Locks("${store.url}", { dlock: "${dlock}", onWarning() {} });

        async function dropIdleLocks() {
            const idle = new Locks("${store.url}-idle", { dlock: "${dlock}", onWarning: () => idle.close() });
            await idle.withLock("a", () => {});
        }

        async function collect() {
            await dropIdleLocks();
            for (let round = 0; existsSync("${store.url}-idle.runs"); round++) {
                if (round === 3000) throw new Error("The dlock of a dropped Locks still runs.");
                gc();
                await pause(20);
            }
        }`;
    const flags = IS_DENO ? ["--v8-flags=--expose-gc", "--allow-read", "--allow-write"] : ["--expose-gc"];
    return store.program(`${preamble}\n${source}`, dlock, { flags });
}

storeTest("a dropped Locks ends its process, and one that is kept goes on", async (store) => {
    const source = `
        await locks.withLock("a", () => {});
        await collect();
        console.log(existsSync("${store.url}.runs"));
        await locks.withLock("a", () => {});`;
    assert.equal(await runWithCollector(store, source), "true\n");
});

storeTest("a Locks with an open request is not collected, so its warnings still arrive", async (store) => {
    const source = `
        Error.stackTraceLimit = 0;
        async function acquireAndDrop() {
            const dropped = create();
            await dropped.acquire("a");
            return new WeakRef(dropped);
        }
        const dropped = await acquireAndDrop();
        await collect();
        console.log(dropped.deref() instanceof Locks);`;
    assert.equal(await runWithCollector(store, source), "true\n");
});

storeTest("a dropped Locks keeps its lease, its wait and its campaign", async (store) => {
    const source = `
        // The stack of a request's call would refer to its Locks.
        Error.stackTraceLimit = 0;
        const lease = await create().acquire("a");
        await create().acquire("forgotten");
        const wait = create().withLock("a", () => "waited");
        const campaign = create().lead("a", ({ check: _ }) => "led");
        await collect();
        lease.check();
        console.log(await locks.tryAcquire("a"), await locks.tryAcquire("forgotten"));
        await lease.release();
        console.log(await wait, await campaign);`;
    assert.equal(await runWithCollector(store, source), "null null\nwaited led\n");
});
