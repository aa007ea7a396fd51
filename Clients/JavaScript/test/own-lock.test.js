// @ts-nocheck: tests pass wrong types on purpose.
// A job inside its own lock fails. One that only runs beside that lock waits.

import assert from "node:assert/strict";
import process from "node:process";
import { setImmediate as nextTurn } from "node:timers/promises";
import { DLOCK, IS_DENO, storeTest, until } from "./support.js";

const SLOT = { slot: "v1" };
const ENCLOSED = { kind: "invalid", lockName: "a", message: /"a" cannot run, since an enclosing body/ };

storeTest("a job fails at the start of a withLock of its name, but not of another name", async (store) => {
    const locks = store.client();
    await assert.rejects(locks.withLock(["b", "a"], () => locks.once("a", { each: "day" }, assert.fail)), ENCLOSED);
    await assert.rejects(locks.withLock("a", () => locks.rerun("a", SLOT, assert.fail)), ENCLOSED);
    assert.equal(await locks.withLock("b", () => locks.rerun("a", SLOT, () => "ran")), "ran");
    await assert.rejects(locks.withLock("a", { oneOf: ["x"] }, () => locks.once("a", SLOT, assert.fail)), ENCLOSED);
});

storeTest("a job fails after an await in a withLock of its name; in older Node only after some job", async (store) => {
    const isFollowedAtOnce = IS_DENO || parseInt(process.versions.node) >= 24;
    const source = `
        if (${!isFollowedAtOnce}) await locks.once("b", { slot: "v1" }, () => {});
        await locks.withLock("a", async () => {
            await locks.status("a");
            await locks.once("a", { slot: "v1", timeoutMs: 0 }, () => {}).catch((error) => console.log(error.kind));
        });`;
    assert.equal(await store.program(source), "invalid\n");
});

storeTest("a job fails anywhere inside a job of its name, but not on another store", async (store) => {
    const locks = store.client();
    const other = store.client(DLOCK, `${store.url}2`);
    // The second round follows a time without a job.
    for (const slot of ["v1", "v2"]) {
        await locks.once("a", { slot }, async () => {
            await nextTurn();
            assert.equal((await other.once("a", { slot }, () => {})).ran, true);
            await locks.once("b", { slot }, () => assert.rejects(locks.once("a", SLOT, assert.fail), ENCLOSED));
            await assert.rejects(locks.once("a", SLOT, assert.fail), ENCLOSED);
        });
    }
});

storeTest("a job beside a body of its name waits for it", async (store) => {
    const locks = store.client();
    const holders = [(body) => locks.once("a", SLOT, body), (body) => locks.withLock("a", body)];
    for (const [index, hold] of holders.entries()) {
        let holding;
        const finish = await new Promise((hasBegun) => {
            holding = hold(() => new Promise(hasBegun));
        });
        const waiting = locks.once("a", { slot: `next-${index}` }, () => {});
        await until(async () => (await locks.status("a")).waiters.length > 0);
        finish();
        await holding;
        assert.equal((await waiting).ran, true);
    }
});

storeTest("a job with the name of the election fails while this process leads", async (store) => {
    const locks = store.client();
    const leading = locks.lead("a", async () => {
        await locks.once("b", SLOT, () => {});
        await locks.once("a", SLOT, assert.fail);
    });
    await assert.rejects(leading, { kind: "invalid", message: /this process leads/ });
});

storeTest("a job inside a dlock of its name fails", async (store) => {
    const source = `await locks.once("a", { slot: "v1" }, () => {}).catch((error) => console.log(error.kind));`;
    assert.equal(await store.program(source, DLOCK, { underLock: "a" }), "invalid\n");
});
