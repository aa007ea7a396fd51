// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { LockBusyError, Locks, simulateLoss } from "../mod.js";
import { blockUntil, DLOCK, storeTest } from "./support.js";

/** A client, its events, and a function that takes their kinds, stages and outcomes. */
function observed(store, dlock = DLOCK) {
    const events = [];
    const locks = store.client(dlock, store.url, { onEvent: (event) => events.push(event), onWarning: () => {} });
    const take = () => events.splice(0).map(({ kind, stage, outcome }) => `${kind} ${stage} ${outcome}`);
    return { locks, events, take };
}

function blockFor(durationMs) {
    const end = performance.now() + durationMs;
    blockUntil(() => performance.now() >= end);
}

storeTest("a lock reports its names, wait, hold and token", async (store) => {
    const { locks, events } = observed(store);
    const start = performance.now();
    const work = locks.withLock(["a", new TextEncoder().encode("é")], ({ token }) => {
        assert.equal(events.length, 1);
        blockFor(30);
        return token;
    });
    blockFor(20);
    const token = await work;
    const { waitMs, holdMs } = events[1];
    assert.ok(waitMs >= 20 && holdMs >= 30 && waitMs + holdMs <= performance.now() - start, `${waitMs}, ${holdMs}`);
    const common = { kind: "lock", name: "a", names: ["a", "é"], token, waitMs };
    assert.deepEqual(events, [
        { ...common, stage: "acquire", outcome: "acquired" },
        { ...common, stage: "release", outcome: "released", holdMs },
    ]);
    assert.ok(events.every((event) => Object.isFrozen(event) && Object.isFrozen(event.names)));
});

storeTest("a wait without a grant reports why", async (store) => {
    const { locks, events, take } = observed(store);
    await store.client().withLock("a", async () => {
        await locks.tryAcquire("a");
        assert.deepEqual(Object.keys(events[0]).sort(), ["kind", "name", "names", "outcome", "stage", "waitMs"]);
        await assert.rejects(locks.acquire("a", { timeoutMs: 1 }));
        const controller = new AbortController();
        const cancelled = locks.acquire("a", { signal: controller.signal });
        controller.abort(new LockBusyError("busy", "of another lock"));
        await assert.rejects(cancelled);
        await Promise.all([assert.rejects(locks.acquire("a")), locks.close()]);
    });
    assert.deepEqual(take(), ["busy", "timed_out", "cancelled", "cancelled"].map((word) => `lock acquire ${word}`));
});

storeTest("a store's errors have the words of Swift's metrics", async (store) => {
    const errors = ["unreachable", "denied", "store_failed"];
    const { dlock } = store.scriptedAnswers(errors.map((error) => [{ event: "ended", error }]));
    const { locks, events } = observed(store, dlock);
    for (const kind of errors) await assert.rejects(locks.acquire("a"), { kind });
    assert.deepEqual(events.map((event) => event.outcome), ["unreachable", "denied", "failed"]);
});

storeTest("a job reports its run or why it is skipped, and a read reports nothing", async (store) => {
    const { locks, take } = observed(store);
    const period = { perMs: 1000 * 86_400_000, timeoutMs: 0 };
    await store.client().withLock("job", () => locks.once("job", period, assert.fail));
    assert.deepEqual(take(), ["job acquire busy"]);
    await locks.once("job", period, () => {});
    assert.deepEqual(take(), ["job acquire acquired", "job release succeeded"]);
    await locks.once("job", period, assert.fail);
    assert.deepEqual(take(), ["job acquire already_done"]);
    await assert.rejects(locks.rerun("job", period, () => Promise.reject(new RangeError())), RangeError);
    assert.deepEqual(take(), ["job acquire acquired", "job release failed"]);
    await Promise.all([locks.connect(), locks.status("job"), locks.history("job")]);
    assert.deepEqual(take(), []);
});

storeTest("each term is reported, and a loss has its reason", async (store) => {
    const { locks, events, take } = observed(store);
    await locks.lead("boss", ({ check }) => events.length === 1 ? simulateLoss(locks, "boss") : check());
    assert.deepEqual(events.map((event) => event.reason), [undefined, "revoked", undefined, undefined]);
    assert.deepEqual(take(), [
        "term acquire acquired",
        "term release lost",
        "term acquire acquired",
        "term release released",
    ]);
});

storeTest("an event has the context of its request", async (store) => {
    const trace = new AsyncLocalStorage();
    const seen = [];
    const locks = store.client(DLOCK, store.url, { onEvent: ({ name }) => seen.push(`${name} ${trace.getStore()}`) });
    await Promise.all(["a", "b"].map((name) => trace.run(name, () => locks.withLock(name, () => {}))));
    assert.deepEqual(seen.sort(), ["a a", "a a", "b b", "b b"]);
});

storeTest("an onEvent that throws, rejects or never settles breaks no lock", async (store) => {
    const onWarning = (message) => store.warnings.push(message);
    const callbacks = [() => assert.fail("thrown"), () => Promise.reject("rejected"), () => new Promise(() => {})];
    for (const onEvent of callbacks) {
        assert.equal(await store.client(DLOCK, store.url, { onEvent, onWarning }).withLock("a", () => "done"), "done");
    }
    const errors = store.warnings.map((message) => /^onEvent threw .*?(\w+)$/.exec(message)[1]);
    assert.deepEqual(errors, ["thrown", "thrown", "rejected", "rejected"]);
    assert.throws(() => new Locks(store.url, { onEvent: "log" }), { kind: "invalid", message: /onEvent/ });
});
