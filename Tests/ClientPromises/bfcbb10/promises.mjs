// What a program may use of the JavaScript client of bfcbb10 (0.5.0). Do not change it: see ../README.md.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";

const { DLOCK, DLOCK_STORE, DLOCK_CLIENTS, DLOCK_LEASE_TO_OUTLAST } = process.env;
const api = await import(pathToFileURL(`${DLOCK_CLIENTS}/JavaScript/mod.js`).href);

const WAIT_MS = 120_000;
const LONG_LEASE_MS = 900_000;
const ERRORS = [
    "AccessDeniedError",
    "DlockError",
    "InvalidRequestError",
    "LockBusyError",
    "LockLostError",
    "LockReleasedError",
    "LocksClosedError",
    "LockTimeoutError",
    "StoreError",
];

async function dlock(...words) {
    const { stdout } = await promisify(execFile)(DLOCK, words);
    return stdout;
}

async function status(name) {
    return JSON.parse(await dlock("status", "--json", name));
}

async function waitUntil(condition) {
    const end = performance.now() + WAIT_MS;
    while (!await condition()) {
        assert.ok(performance.now() < end, `Never true: ${condition}`);
        await sleep(50);
    }
}

function waitForWaiters(name, count) {
    return waitUntil(async () => (await status(name)).waiters.length === count);
}

function takeTurn(locks, name) {
    return locks.withLock(name, { timeoutMs: WAIT_MS }, () => {});
}

/** A check for `assert.rejects` and `assert.throws`. */
function isError(name, members) {
    return (error) => {
        assert.ok(error instanceof api[name], `Not a ${name}: ${error}`);
        assert.equal(error.name, name);
        for (const [member, value] of Object.entries(members)) assert.equal(error[member], value);
        return true;
    };
}

/** Gives the body a new name, two clients of the store, and a temporary folder. */
function storeTest(title, body) {
    test(title, async () => {
        const name = `job-${randomUUID().slice(0, 8)}`;
        const locks = new api.Locks(DLOCK_STORE, { dlock: DLOCK });
        const rival = new api.Locks(undefined, { dlock: DLOCK });
        const folder = mkdtempSync(join(tmpdir(), "dlock-promises-"));
        try {
            await body({ name, locks, rival, folder });
        } finally {
            await locks.close();
            await rival[Symbol.asyncDispose]();
            rmSync(folder, { recursive: true });
        }
    });
}

test("each error is a LockError, and catches no other", () => {
    assert.ok(new api.LockError("word", "text") instanceof Error);
    for (const name of ERRORS) {
        const error = new api[name]("word", "text");
        assert.ok(error instanceof api.LockError, name);
        assert.deepEqual(ERRORS.filter((other) => error instanceof api[other]), [name]);
    }
});

test("errors can be created", () => {
    const general = [
        "LockError",
        "AccessDeniedError",
        "InvalidRequestError",
        "LockBusyError",
        "LockTimeoutError",
        "StoreError",
    ];
    for (const name of general) isError(name, { kind: "word", message: "text" })(new api[name]("word", "text"));
    isError("LockLostError", { kind: "lost", reason: "revoked", message: "text" })(
        new api.LockLostError("revoked", "text"),
    );
    isError("DlockError", { kind: "dlock", message: "text" })(new api.DlockError("text"));
    isError("LockReleasedError", { kind: "released" })(new api.LockReleasedError());
    isError("LocksClosedError", { kind: "closed" })(new api.LocksClosedError());
});

storeTest("the members of a lease work when destructured", async ({ name, locks, rival }) => {
    const lease = await locks.acquire(name, { ttlMs: LONG_LEASE_MS, holdAtMostMs: LONG_LEASE_MS, label: "report" });
    const { token, tokens, guardToken, resource, resources, signal, check, release } = lease;
    assert.equal(typeof token, "bigint");
    assert.deepEqual([tokens, guardToken, resource, resources], [[token], token, undefined, []]);
    assert.ok(signal instanceof AbortSignal);
    assert.equal(check(), undefined);
    const [holder] = (await status(name)).holders;
    assert.deepEqual([holder.token, holder.label, holder.pid], [Number(token), "report", process.pid]);

    await release();
    await release();
    assert.throws(check, isError("LockReleasedError", { kind: "released" }));
    assert.equal(signal.aborted, false);
    await takeTurn(rival, name);
});

storeTest("withLock passes on the body's result or error, and releases", async ({ name, locks, rival }) => {
    assert.equal(await locks.withLock(name, () => 1), 1);
    assert.equal(await locks.withLock(name, undefined, () => Promise.resolve(2)), 2);
    await assert.rejects(
        locks.withLock(name, { ttlMs: LONG_LEASE_MS }, () => Promise.reject(new RangeError())),
        RangeError,
    );
    await takeTurn(rival, name);
});

storeTest("a rival waits for the release, and gets a higher token", async ({ name, locks, rival }) => {
    const first = await locks.acquire(name, { ttlMs: LONG_LEASE_MS });
    const waiter = rival.withLock(name, { timeoutMs: WAIT_MS }, (lease) => lease.token);
    await waitForWaiters(name, 1);
    assert.equal(await Promise.race([waiter, "waits"]), "waits");
    await first[Symbol.asyncDispose]();
    assert.ok(await waiter > first.token);
});

storeTest("a try and a timeout end without the lock", async ({ name, locks, rival }) => {
    const lease = await locks.tryAcquire(name, { ttlMs: LONG_LEASE_MS });
    assert.equal(await rival.tryAcquire(name), null);
    await assert.rejects(rival.acquire(name, { timeoutMs: 0 }), isError("LockBusyError", { kind: "busy" }));
    await waitUntil(async () => {
        const error = await rival.acquire(name, { timeoutMs: 500 }).catch((error) => error);
        // A store that stalls at the end of the wait is rightly blamed.
        if (error instanceof api.StoreError) return false;
        return isError("LockTimeoutError", { kind: "timed_out" })(error);
    });
    await waitForWaiters(name, 0);
    await lease.release();
});

storeTest("a signal ends a wait, but not a hold", async ({ name, locks, rival }) => {
    const controller = new AbortController();
    const options = { signal: controller.signal, ttlMs: LONG_LEASE_MS };
    await locks.withLock(name, options, async ({ check }) => {
        const waiter = locks.acquire(name, options);
        await waitForWaiters(name, 1);
        controller.abort(new RangeError());
        await assert.rejects(waiter, (error) => error === controller.signal.reason);
        await waitForWaiters(name, 0);
        assert.equal(await rival.tryAcquire(name), null);
        check();
    });
    await takeTurn(rival, name);
});

storeTest("readers share a name", async ({ name, locks, rival }) => {
    await locks.withLock(name, { shared: true }, async () => {
        await rival.withLock(name, { shared: true, timeoutMs: 0 }, () => {});
        assert.equal(await rival.tryAcquire(name), null);
    });
});

storeTest("permits are counted", async ({ name, locks, rival }) => {
    const options = { permits: 2 };
    const leases = [await locks.acquire(name, options), await rival.tryAcquire(name, options)];
    assert.equal(await rival.tryAcquire(name, options), null);
    for (const lease of leases) await lease.release();
});

storeTest("a pool grants resources", async ({ name, locks, rival }) => {
    const oneOf = ["a", "b", "c"];
    await locks.withLock(name, { oneOf, count: 2, pick: "first" }, async (pair) => {
        assert.deepEqual([pair.resources, pair.resource, pair.tokens.length], [["a", "b"], "a", 2]);
        assert.equal(await rival.withLock(name, { oneOf, pick: "random" }, (single) => single.resource), "c");
    });
});

storeTest("several names are held together", async ({ name, locks, rival }) => {
    const other = `${name}-other`;
    const encoder = new TextEncoder();
    await locks.withLock([name, encoder.encode(other)], async ({ tokens }) => {
        assert.equal(tokens.length, 2);
        assert.equal(await rival.tryAcquire(encoder.encode(name)), null);
        assert.equal(await rival.tryAcquire(other), null);
    });
});

if (DLOCK_LEASE_TO_OUTLAST) {
    storeTest("a lock outlasts its lease", async ({ name, locks, rival }) => {
        const ttlMs = DLOCK_LEASE_TO_OUTLAST * 1000;
        await locks.withLock(name, { ttlMs }, async ({ check }) => {
            await sleep(ttlMs);
            assert.equal(await rival.tryAcquire(name), null);
            check();
        });
    });
}

storeTest("holdAtMostMs frees the lock, and reports a loss", async ({ name, locks, rival }) => {
    const work = locks.withLock(name, { ttlMs: LONG_LEASE_MS, holdAtMostMs: 1000 }, () => takeTurn(rival, name));
    await assert.rejects(work, isError("LockLostError", { kind: "lost", reason: "held_too_long" }));
});

storeTest("a forced release aborts the signal", async ({ name, locks }) => {
    const { signal, check, release } = await locks.acquire(name);
    await dlock("release", "--force", name);
    await waitUntil(() => signal.aborted);
    // Not every store tells a forced release from a deletion.
    const { reason } = signal.reason;
    assert.match(reason, /^(revoked|removed)$/);
    const isLoss = isError("LockLostError", { kind: "lost", reason });
    isLoss(signal.reason);
    assert.throws(check, isLoss);
    await assert.rejects(release(), isLoss);
});

storeTest("the death of dlock is a loss, and the next request starts another", async ({ name, folder }) => {
    const program = join(folder, "dlock");
    writeFileSync(program, '#!/bin/sh\necho $$ >"$0.pid"\nexec "$DLOCK" "$@"\n', { mode: 0o700 });
    const locks = new api.Locks(DLOCK_STORE, { dlock: program });
    const work = locks.withLock(name, { ttlMs: LONG_LEASE_MS }, async ({ signal }) => {
        process.kill(Number(readFileSync(`${program}.pid`, "utf8")), "SIGKILL");
        await waitUntil(() => signal.aborted);
    });
    await assert.rejects(work, isError("LockLostError", { kind: "lost", reason: "dlock_ended" }));
    await takeTurn(locks, `${name}-other`);
    await locks.close();
});

storeTest("close fails waits, refuses requests, and keeps leases", async ({ name, locks, rival }) => {
    const isClosed = isError("LocksClosedError", { kind: "closed" });
    const lease = await locks.acquire(name, { ttlMs: LONG_LEASE_MS });
    const waiter = assert.rejects(locks.acquire(name), isClosed);
    await locks.close();
    await waiter;
    await assert.rejects(locks.acquire(name), isClosed);
    assert.equal(await rival.tryAcquire(name), null);
    await lease.release();
    await takeTurn(rival, name);
});

storeTest("mistakes have their errors", async ({ name, locks, folder }) => {
    const isInvalid = isError("InvalidRequestError", { kind: "invalid" });
    await assert.rejects(locks.acquire(name, { timeoutMs: -1 }), isInvalid);
    await assert.rejects(locks.acquire(name, { ttlMs: 0 }), isInvalid);

    const wrongStore = new api.Locks("nosuchstore://", { dlock: DLOCK });
    await assert.rejects(wrongStore.acquire(name), isInvalid);
    await wrongStore.close();

    const wrongProgram = new api.Locks(DLOCK_STORE, { dlock: join(folder, "missing") });
    await assert.rejects(wrongProgram.acquire(name), isError("DlockError", { kind: "dlock" }));
    await wrongProgram.close();
});
