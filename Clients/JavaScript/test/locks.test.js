// @ts-nocheck: tests pass wrong types on purpose.
// The API of `Locks` for plain locks, with a real dlock process: a lock excludes others until its release, and no
// error, cancellation or `close` leaks a lock or ends another hold.
//
// `storeTest` gives each test a store in a temporary folder, and fails a test that hangs. So a final `withLock` with an
// empty body checks that the lock is free. Each `store.client()` is a `Locks` with its own dlock process.

import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { inspect } from "node:util";
import * as api from "../mod.js";
import { DLOCK, isGone, storeTest, until } from "./support.js";

test("the declarations name what the module exports", () => {
    const source = readFileSync(new URL("../mod.d.ts", import.meta.url), "utf8");
    const declared = Array.from(source.matchAll(/^export (?:class|function) (\w+)/gm), (match) => match[1]);
    assert.deepEqual(declared.sort(), Object.keys(api).sort());
});

storeTest("a lock excludes others until its release", async (store) => {
    const locks = store.client();
    const { token, guardToken, signal, check, release } = await locks.acquire("a");
    assert.equal(typeof token, "bigint");
    // `guardToken` is the fencing token without the configured offset, and this store has none.
    assert.equal(guardToken, token);
    check();
    assert.equal(await locks.tryAcquire("a"), null);
    await assert.rejects(locks.acquire("a", { timeoutMs: 0 }), { name: "LockBusyError", kind: "busy" });
    await assert.rejects(locks.acquire("a", { timeoutMs: 50 }), { name: "LockTimeoutError", kind: "timed_out" });
    // 2 ** 33 ms is more than one timer of the runtime can wait.
    const next = locks.withLock("a", { timeoutMs: 2 ** 33, holdAtMostMs: 2 ** 33 }, (lease) => lease.token);
    await Promise.all([release(), release()]);
    assert.throws(check, api.LockReleasedError);
    assert.ok(signal.reason instanceof api.LockReleasedError);
    assert.ok(await next > token);
});

storeTest("a failing body and disposal release the lock", async (store) => {
    const locks = store.client();
    await assert.rejects(locks.withLock("a", () => Promise.reject(new RangeError())), RangeError);
    const lease = await locks.acquire("a");
    await lease[Symbol.asyncDispose]();
    await locks.withLock("a", () => {});
});

storeTest("readers, permits, pools, several names and names of bytes can be acquired", async (store) => {
    const locks = store.client();
    const leases = [];
    for (const [name, options] of Object.entries({ readers: { shared: true }, permits: { permits: 2 } })) {
        leases.push(await locks.acquire(name, options), await locks.acquire(name, options));
    }
    assert.equal(await locks.tryAcquire("readers"), null);
    assert.equal(await locks.tryAcquire("permits", { permits: 2 }), null);
    for (const lease of leases) await lease.release();
    await locks.withLock("pool", { oneOf: ["x", "y", "z"], count: 2, pick: "first" }, (lease) => {
        assert.deepEqual(lease.resources, ["x", "y"]);
        assert.equal(lease.resource, "x");
    });
    await locks.withLock(["é🔒", Uint8Array.of(0xff)], async ({ tokens }) => {
        assert.equal(tokens.length, 2);
        assert.equal(await locks.tryAcquire(new TextEncoder().encode("é🔒")), null);
    });
});

storeTest("a wrong request fails, and ends no hold", async (store) => {
    const locks = store.client();
    const names = [undefined, 1, "", [], [["a"]], "\ud800", "é".repeat(2 ** 19)];
    const options = [
        5,
        null,
        new AbortController().signal,
        { timeout: 5 },
        { timeoutMs: NaN },
        { timeoutMs: -1 },
        { timeoutMs: 1e300 },
        { ttlMs: "5" },
        { permits: 2n },
        { shared: true, permits: 2 },
        { oneOf: "x" },
        { label: "\udc00" },
        { signal: {} },
    ];
    await locks.withLock("held", async () => {
        for (const name of names) await assert.rejects(locks.acquire(name), api.InvalidRequestError);
        for (const option of options) await assert.rejects(locks.acquire("a", option), api.InvalidRequestError);
        await assert.rejects(locks.tryAcquire("a", { timeoutMs: 5 }), api.InvalidRequestError);
        await assert.rejects(locks.withLock("a", {}), api.InvalidRequestError);
    });
});

storeTest("a wrong URL fails, and is not shown", async (store) => {
    for (const url of ["", null, "a\0b"]) assert.throws(() => new api.Locks(url), api.InvalidRequestError);
    const locks = store.client(undefined, "unknown://user:secret@localhost");
    const error = await locks.acquire("a").catch((error) => error);
    assert.ok(error instanceof api.InvalidRequestError);
    assert.doesNotMatch(inspect([error, locks], { showHidden: true }), /secret/);
});

storeTest("a cancellation at any moment leaks no lock", async (store) => {
    const locks = store.client();
    await assert.rejects(locks.acquire("a", { signal: AbortSignal.abort() }), { name: "AbortError" });
    // The abort comes after more and more turns of the event loop. The first round cancels while dlock starts.
    for (const turns of [0, 0, 1, 4, 16, 64, 256]) {
        const controller = new AbortController();
        const { signal } = controller;
        const attempt = locks.withLock("a", { signal }, () => {}).catch((error) => assert.equal(error, signal.reason));
        for (let turn = 0; turn < turns; turn++) await nextTurn();
        controller.abort();
        await attempt;
        assert.equal(getEventListeners(signal, "abort").length, 0);
        await locks.withLock("a", () => {});
    }
});

storeTest("requests for a name are granted in the order of the calls", async (store) => {
    const locks = store.client();
    for (let round = 0; round < 50; round++) {
        const order = [];
        await Promise.all([1, 2, 3].map((step) => locks.withLock(`order/${round}`, () => order.push(step))));
        assert.deepEqual(order, [1, 2, 3]);
    }
});

storeTest("a try after a cancellation finds the lock free", async (store) => {
    const locks = store.client();
    await locks.withLock("a", () => {});
    for (let round = 0; round < 50; round++) {
        const controller = new AbortController();
        const wait = locks.acquire("a", { signal: controller.signal });
        controller.abort();
        await assert.rejects(wait, { name: "AbortError" });
        const lease = await locks.tryAcquire("a");
        assert.notEqual(lease, null);
        await lease.release();
    }
});

storeTest("a URL object, no limit and no signal are accepted", async (store) => {
    const locks = store.client(undefined, pathToFileURL(store.url));
    const options = { timeoutMs: Infinity, holdAtMostMs: Infinity, signal: null, ttlMs: undefined };
    await locks.withLock("a", options, async () => assert.equal(await store.client().tryAcquire("a"), null));
});

storeTest("a lease works through a proxy, and as a prototype", async (store) => {
    await store.client().withLock("a", (lease) => {
        for (const view of [new Proxy(lease, {}), Object.create(lease)]) {
            assert.equal(view.signal, lease.signal);
            assert.equal(view.releasePending, false);
        }
    });
});

storeTest("withLock and tryAcquire use the acquire of a subclass, and its lease", async (store) => {
    let releases = 0;
    class Prefixed extends api.Locks {
        async acquire(name, options) {
            const lease = await super.acquire(`tenant/${name}`, options);
            const release = () => {
                releases += 1;
                return lease.release();
            };
            return { ...lease, release };
        }
    }
    const locks = new Prefixed(store.url, { dlock: DLOCK });
    const rival = store.client();
    try {
        await locks.withLock("a", async () => assert.equal(await rival.tryAcquire("tenant/a"), null));
        assert.equal(releases, 1);
        await rival.withLock("tenant/a", async () => assert.equal(await locks.tryAcquire("a"), null));
    } finally {
        await locks.close();
    }
});

storeTest("many waits share one listener of their signal", async (store) => {
    const locks = store.client();
    const controller = new AbortController();
    const { signal } = controller;
    await locks.withLock("a", { signal }, async () => {
        const waits = Array.from({ length: 20 }, () => locks.acquire("a", { signal }));
        await locks.withLock("b", { signal }, () => {});
        assert.equal(getEventListeners(signal, "abort").length, 1);
        controller.abort();
        await Promise.all(waits.map((wait) => assert.rejects(wait, { name: "AbortError" })));
    });
});

storeTest("a signal ends a wait, but not a hold", async (store) => {
    const locks = store.client();
    const controller = new AbortController();
    const { signal } = controller;
    await locks.withLock("a", { signal }, async () => {
        const wait = locks.acquire("a", { signal, label: "second-in-line" });
        await store.untilStatusShows("a", "second-in-line");
        controller.abort(new RangeError());
        await assert.rejects(wait, RangeError);
        assert.equal(await locks.tryAcquire("a"), null);
    });
    await locks.withLock("a", () => {});
});

storeTest("close fails waits, and keeps a lock until its block ends", async (store) => {
    const { locks, pid } = store.watchedClient();
    await locks.withLock("a", async () => {
        const wait = assert.rejects(locks.acquire("a"), api.LocksClosedError);
        await locks.close();
        await wait;
        await assert.rejects(locks.acquire("b"), api.LocksClosedError);
        assert.equal(await store.client().tryAcquire("a"), null);
    });
    await until(() => isGone(pid()));
});

storeTest("close works during the start", async (store) => {
    const locks = store.client();
    const wait = assert.rejects(locks.acquire("a"), api.LocksClosedError);
    await locks[Symbol.asyncDispose]();
    await wait;
});
