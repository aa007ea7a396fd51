// @ts-nocheck: tests pass wrong types on purpose.
// `Locks.status` and `Locks.connect`.
//
// The client talks to a `dlock serve` child process in lines of JSON. `storeTest` gives each test a store in a
// temporary folder. Some tests replace dlock by a script.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import process from "node:process";
import { DLOCK, sayHello, storeTest, until } from "./support.js";

storeTest("a status has the holders and waiters, with the types of JavaScript", async (store) => {
    const locks = store.client();
    assert.deepEqual(await locks.status("a"), { name: "a", held: false, holders: [], waiters: [] });

    const lease = await locks.acquire("a", { label: "writer" });
    const reader = locks.withLock("a", { shared: true, label: "reader" }, () => {});
    await until(async () => (await locks.status("a")).waiters.length > 0);
    const { held, holders: [holder], waiters: [waiter] } = await locks.status(new TextEncoder().encode("a"));
    assert.equal(held, true);
    assert.deepEqual([holder.label, holder.mode, holder.pid], ["writer", "exclusive", process.pid]);
    assert.equal(holder.token, lease.token);
    assert.deepEqual([waiter.label, waiter.mode, waiter.heldSince], ["reader", "shared", undefined]);
    assert.ok(holder.heldSince instanceof Date && waiter.waitingSince instanceof Date);
    await lease.release();
    await reader;
});

storeTest("a status of more than a megabyte arrives whole, with exact tokens", async (store) => {
    // Characters of several bytes may be split between two reads. `later` stands for a member of a later release.
    const label = "é🔒".repeat(50);
    const waiters = Array.from({ length: 4000 }, (_, pid) => ({ pid, label, waiting_seconds: 1.005, later: 1 }));
    const status = { holders: [{ token: "18446744073709551615", sequence: "7" }], waiters };
    const answer = store.file("answer", `${JSON.stringify({ event: "ended", id: 1, status })}\n`);
    const dlock = store.script(`
        ${sayHello()}
        read -r request
        cat "${answer}" -`);
    assert.deepEqual(await store.client(dlock).status("a"), {
        holders: [{ token: 2n ** 64n - 1n, sequence: 7n }],
        waiters: waiters.map(({ pid }) => ({ pid, label, waitingMs: 1005 })),
    });
});

storeTest("connect succeeds on a usable store, and names a wrong URL", async (store) => {
    assert.equal(await store.client().connect(), undefined);
    await assert.rejects(store.client(DLOCK, "unknown://host").connect(), { kind: "invalid", lockName: undefined });
});

storeTest("connect refuses a wait without a limit, which dlock would end after its default", async (store) => {
    await assert.rejects(store.client().connect({ timeoutMs: Infinity }), { kind: "invalid", message: /finite/ });
});

storeTest("connect gives up on a silent server, and a signal ends it and a status", async (store) => {
    const sockets = [];
    const server = createServer((socket) => sockets.push(socket.on("error", () => {}))).listen(0, "127.0.0.1");
    await once(server, "listening");
    const locks = store.client(DLOCK, `redis://127.0.0.1:${server.address().port}`);
    try {
        await assert.rejects(locks.connect({ timeoutMs: 50 }), { name: "StoreError", kind: "unreachable" });
        const controller = new AbortController();
        const { signal } = controller;
        const calls = [locks.connect({ signal }), locks.status("a", { signal })];
        controller.abort(new RangeError());
        await Promise.all(calls.map((call) => assert.rejects(call, RangeError)));
    } finally {
        server.close();
        for (const socket of sockets) socket.destroy();
    }
});
