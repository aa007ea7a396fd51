// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { isolated } from "../mod.js";
import { aborted, DLOCK, IS_DENO, storeTest, until } from "./support.js";

const HOUR_MS = 3_600_000;

/** The body gets a client, the store that `isolated` has given it, and the fixture. */
function kitTest(name, body) {
    storeTest(name, async (fixture) => {
        const locks = fixture.warnedClient();
        const store = await isolated(locks, { now: new Date("2001-02-03T23:59:50Z") });
        try {
            await body(locks, store, fixture);
        } finally {
            await store.close();
        }
    });
}

async function dayOfRun(locks) {
    const { value } = await locks.once("report", { each: "day" }, (run) => run.periodStart.toISOString().slice(0, 10));
    return value;
}

kitTest("a job is due again when the date has moved, and no lease ends", async (locks, store) => {
    await locks.withLock("a", async ({ check }) => {
        assert.deepEqual([await dayOfRun(locks), await dayOfRun(locks)], ["2001-02-03", undefined]);
        await store.advance({ days: 1, hours: 23, minutes: 60, seconds: 9 });
        assert.equal(await dayOfRun(locks), "2001-02-05");
        await store.advance({ seconds: 1 });
        assert.equal(await dayOfRun(locks), "2001-02-06");
        check();
    });
});

kitTest("a busy lock times out at once, and a campaign stands by", async (locks, store) => {
    await store.busy("a");
    assert.equal(await locks.tryAcquire("a"), null);
    await assert.rejects(locks.acquire("a", { timeoutMs: HOUR_MS }), { name: "LockTimeoutError" });
    await assert.rejects(locks.acquire("a"), { name: "LockTimeoutError" });
    assert.equal((await locks.once("a", { each: "day" }, assert.fail)).reason, "busy");
    const leading = locks.lead("a", ({ signal }) => signal.aborted);
    await until(async () => (await locks.status("a")).waiters.length === 1);
    await store.free("a");
    assert.equal(await leading, false);
});

kitTest("a loss has arrived when lose returns", async (locks, store) => {
    const work = locks.withLock("a", async ({ signal }) => {
        await store.lose("a");
        return signal.aborted || Promise.reject(new RangeError());
    });
    await assert.rejects(work, (error) => error.reason === "revoked" && error.cause === undefined);
    await assert.rejects(store.lose("a"), { kind: "invalid", lockName: "a" });
});

kitTest("each store is empty, and the real one is not touched until the end", async (locks, store, fixture) => {
    const hasRun = async () => (await locks.once("job", { slot: "v1" }, () => {})).ran;
    assert.deepEqual([await hasRun(), await hasRun()], [true, false]);
    await store.close();
    const second = await isolated(locks);
    await store.close();
    assert.equal(await hasRun(), true);
    // As the shutdown of the application would.
    await locks.close();
    await second[Symbol.asyncDispose]();
    assert.equal(existsSync(fixture.url), false);
    assert.deepEqual([await hasRun(), existsSync(fixture.url)], [true, true]);
    await assert.rejects(store.advance({ days: 1 }), { kind: "closed" });
});

kitTest("a leader that outlives its test does not campaign in the real store", async (locks, store) => {
    const leading = locks.lead("boss", async ({ signal }) => {
        await store.lose("boss");
        await aborted(signal);
        await store.close();
    });
    await assert.rejects(leading, { kind: "closed", lockName: "boss" });
});

kitTest("wrong calls are refused", async (locks, store, fixture) => {
    for (const duration of [1000, undefined, { day: 1 }, { days: -1 }, { days: "1" }]) {
        await assert.rejects(store.advance(duration), { kind: "invalid" });
    }
    await assert.rejects(store.busy(), { kind: "invalid" });
    await assert.rejects(isolated(locks), { kind: "invalid", message: /isolated already/ });
    await assert.rejects(isolated({}), { kind: "invalid" });
    const other = fixture.client();
    await assert.rejects(isolated(other, { now: "today" }), { kind: "invalid", message: /Date/ });
    await other.withLock("a", () => assert.rejects(isolated(other), { kind: "invalid", message: /open requests/ }));
});

storeTest("no store must be named, and a start that fails leaves nothing isolated", async (fixture) => {
    const source = `
        const { isolated } = await import("${new URL("../mod.js", import.meta.url)}");
        const unnamed = new Locks(undefined, { dlock: "${DLOCK}" });
        await isolated(unnamed);
        console.log(await unnamed.withLock("a", () => "held"));`;
    assert.equal(await fixture.program(source, DLOCK, { flags: IS_DENO ? ["--allow-read"] : [] }), "held\n");
    const broken = fixture.client(`${fixture.folder}/missing`);
    for (let attempt = 0; attempt < 2; attempt++) await assert.rejects(isolated(broken), { name: "DlockError" });
});
