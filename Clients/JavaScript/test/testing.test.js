// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { simulateLoss } from "../mod.js";
import { storeTest } from "./support.js";

const LOSS = { name: "LockLostError", reason: "revoked" };

storeTest("simulateLoss loses that object's leases of the name, and the store keeps the lock", async (store) => {
    const locks = store.client();
    const rival = store.client();
    const shared = { shared: true };
    const lost = [await locks.acquire("é", shared), await locks.acquire(["b", new TextEncoder().encode("é")], shared)];
    const kept = [await locks.acquire("c"), await rival.acquire("é", shared)];
    simulateLoss(locks, "é");
    assert.equal(await rival.tryAcquire("b"), null);
    for (const lease of lost) {
        assert.equal(lease.signal.aborted, true);
        assert.throws(lease.check, LOSS);
        await assert.rejects(lease.release(), LOSS);
    }
    for (const lease of kept) await lease.release();
    await rival.withLock(["é", "b"], () => {});
});

storeTest("simulateLoss refuses a name that is not held, and wrong arguments", async (store) => {
    const locks = store.client();
    const notHeld = { kind: "invalid", message: /do not hold "a"/ };
    assert.throws(() => simulateLoss(locks, "a"), notHeld);
    const waiting = locks.acquire("a");
    assert.throws(() => simulateLoss(locks, "a"), notHeld);
    const lease = await waiting;
    assert.throws(() => simulateLoss("a"), { kind: "invalid" });
    assert.throws(() => simulateLoss(locks, lease), { kind: "invalid" });
    await lease.release();
    assert.throws(() => simulateLoss(locks, "a"), notHeld);
});
