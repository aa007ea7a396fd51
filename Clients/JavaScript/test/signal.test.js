// @ts-nocheck: tests pass wrong types on purpose.
// When a lease's signal aborts without a loss, and what `await using` throws after one.

import assert from "node:assert/strict";
import { LockReleasedError, Locks, simulateLoss } from "../mod.js";
import { aborted, DLOCK, HELD, IS_DENO, storeTest } from "./support.js";

const LOSS = { name: "LockLostError", reason: "revoked" };
const BUSY_EXIT_CODE = 75;

/** Each call that runs a body under the lock "a". A leader's signal is another one if the caller gives a signal. */
function formsOf(locks) {
    const { signal } = new AbortController();
    return {
        withLock: (body) => locks.withLock("a", body),
        once: (body) => locks.once("a", { slot: "v1" }, body).then((result) => result.value),
        lead: (body) => locks.lead("a", body),
        leadWithSignal: (body) => locks.lead("a", { signal }, body),
    };
}

/** Returns an array that gets the reason of the abort, and whether a rival finds the lock busy at that moment. */
function recordAbort(store, signal) {
    const seen = [];
    signal.addEventListener("abort", () => {
        const isHeld = store.dlockSync("run", "--no-wait", "a", "--", "true") === BUSY_EXIT_CODE;
        seen.push(signal.reason.name, isHeld);
    });
    return seen;
}

storeTest("a body that throws stops its other tasks before the release, and keeps its error", async (store) => {
    for (const [name, form] of Object.entries(formsOf(store.warnedClient()))) {
        let seen;
        const work = form(({ signal }) => {
            seen = recordAbort(store, signal);
            const otherTask = aborted(signal).then(() => signal.throwIfAborted());
            return Promise.all([otherTask, Promise.reject(new RangeError())]);
        });
        await assert.rejects(work, RangeError);
        assert.deepEqual(seen, ["LockReleasedError", true], name);
    }
    assert.deepEqual(store.warnings, []);
});

storeTest("a signal that is first read after the body has thrown is aborted", async (store) => {
    let lease;
    const work = store.client().withLock("a", (held) => {
        lease = held;
        throw new RangeError();
    });
    await assert.rejects(work, RangeError);
    assert.ok(lease.signal.reason instanceof LockReleasedError);
    assert.equal(lease.signal.reason.lockName, "a");
});

storeTest("the end of a term aborts its signal before the release, and keeps the result", async (store) => {
    const { lead, leadWithSignal } = formsOf(store.warnedClient());
    for (const form of [lead, leadWithSignal]) {
        const seen = await form(({ signal }) => recordAbort(store, signal));
        assert.deepEqual(seen, ["LockReleasedError", true]);
    }
    assert.deepEqual(store.warnings, []);
});

storeTest("a plain return leaves the signal alone", async (store) => {
    const { withLock, once } = formsOf(store.client());
    for (const form of [withLock, once]) assert.equal((await form(({ signal }) => signal)).aborted, false);
});

storeTest("release() and a disposal abort the signal before the release", async (store) => {
    const locks = store.client();
    for (const method of ["release", Symbol.asyncDispose]) {
        const lease = await locks.acquire("a");
        const seen = recordAbort(store, lease.signal);
        await lease[method]();
        assert.deepEqual(seen, ["LockReleasedError", true]);
    }
});

storeTest("release() inside a body aborts its signal, and is no loss", async (store) => {
    const { withLock, lead, leadWithSignal } = formsOf(store.client());
    for (const form of [withLock, lead, leadWithSignal]) {
        const seen = await form(async ({ signal, release }) => {
            const record = recordAbort(store, signal);
            await release();
            return [...record];
        });
        assert.deepEqual(seen, ["LockReleasedError", true]);
    }
});

class CopyingLocks extends Locks {
    async acquire(names, options) {
        return { ...await super.acquire(names, options) };
    }
}

storeTest("a subclass's copy of a lease is aborted too, which is no loss", async (store) => {
    const locks = new CopyingLocks(store.url, { dlock: DLOCK });
    let seen;
    const work = locks.withLock("a", ({ signal }) => {
        seen = recordAbort(store, signal);
        throw new RangeError();
    });
    await assert.rejects(work, RangeError).finally(() => locks.close());
    assert.deepEqual(seen, ["LockReleasedError", true]);
});

storeTest("a plain return leaves the signal of a subclass's copy alone", async (store) => {
    const locks = new CopyingLocks(store.url, { dlock: DLOCK });
    const signal = await locks.withLock("a", (lease) => lease.signal).finally(() => locks.close());
    assert.equal(signal.aborted, false);
});

storeTest("a loss that the release reveals still outranks the body's error", async (store) => {
    const released = { error: "lost", reason: "revoked", message: "by force" };
    const { dlock } = store.scriptedAnswers([[HELD]], { released });
    for (const locks of [new Locks(store.url, { dlock }), new CopyingLocks(store.url, { dlock })]) {
        const cause = new RangeError();
        const work = locks.withLock("a", ({ signal: _ }) => Promise.reject(cause));
        await assert.rejects(work, { ...LOSS, cause }).finally(() => locks.close());
    }
});

storeTest("a disposal throws a loss, unless the lease has thrown it already", async (store) => {
    const locks = store.client();
    async function lostLease() {
        const lease = await locks.acquire("a", { timeoutMs: 0 });
        lease.signal.throwIfAborted();
        simulateLoss(locks, "a");
        return lease;
    }

    for (const step of [(lease) => lease.check(), (lease) => lease.signal.throwIfAborted()]) {
        const lease = await lostLease();
        assert.throws(() => step(lease), LOSS);
        await lease[Symbol.asyncDispose]();
    }
    const ignored = await lostLease();
    await assert.rejects(ignored[Symbol.asyncDispose](), LOSS);
});

// Node has this syntax only from version 24.
if (IS_DENO) {
    storeTest("await using gives the LockLostError", async (store) => {
        const source = `
            const { simulateLoss } = await import("${new URL("../mod.js", import.meta.url)}");
            try {
                await using lease = await locks.acquire("a");
                simulateLoss(locks, "a");
                lease.check();
            } catch (error) {
                console.log(error.name);
            }`;
        assert.equal(await store.program(source, DLOCK, { flags: ["--allow-read"] }), "LockLostError\n");
    });
}
