// What the JavaScript client of 4bc79b9 (0.6.0) adds to that of bfcbb10. Do not change it: see ../README.md.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import process from "node:process";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";

const { DLOCK, DLOCK_STORE, DLOCK_CLIENTS } = process.env;
const api = await import(pathToFileURL(`${DLOCK_CLIENTS}/JavaScript/mod.js`).href);

const WAIT_MS = 120_000;
const LONG_LEASE_MS = 900_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

async function waitUntil(condition) {
    const end = performance.now() + WAIT_MS;
    while (!await condition()) {
        assert.ok(performance.now() < end, `Never true: ${condition}`);
        await sleep(50);
    }
}

function waitForWaiters(locks, name, count) {
    return waitUntil(async () => (await locks.status(name)).waiters.length === count);
}

function takeTurn(locks, name) {
    return locks.withLock(name, { timeoutMs: WAIT_MS }, () => {});
}

function mustNotRun() {
    assert.fail("The body has run.");
}

/** A check for `assert.rejects` and `assert.throws`. */
function isError(name, members) {
    return (error) => {
        assert.ok(error instanceof api[name], `Not a ${name}: ${error}`);
        assert.equal(error.name, name);
        for (const [member, value] of Object.entries(members)) assert.deepEqual(error[member], value);
        return true;
    };
}

/** Gives the body a new name, two clients of the store, and the warnings of the first. */
function storeTest(title, body) {
    test(title, async () => {
        const name = `job-${randomUUID().slice(0, 8)}`;
        const warnings = [];
        const locks = new api.Locks(DLOCK_STORE, { dlock: DLOCK, onWarning: (message) => warnings.push(message) });
        const rival = new api.Locks(DLOCK_STORE, { dlock: DLOCK });
        try {
            await body({ name, locks, rival, warnings });
        } finally {
            await locks.close();
            await rival.close();
        }
    });
}

test("a RunNotRecordedError can be created", () => {
    const error = new api.RunNotRecordedError("word", "text");
    assert.ok(error instanceof api.LockError);
    isError("RunNotRecordedError", { kind: "word", message: "text", lockName: undefined })(error);
});

storeTest("a slot has one run", async ({ name, locks, rival }) => {
    const options = { slot: "v1", ttlMs: LONG_LEASE_MS, holdAtMostMs: LONG_LEASE_MS, label: "report" };
    const first = await locks.once(name, options, async ({ token, check, release }) => {
        await release();
        check();
        assert.equal((await rival.status(name)).lastRun.state, "running");
        return typeof token;
    });
    assert.deepEqual([first.ran, first.value], [true, "bigint"]);

    const second = await rival.once(name, { slot: "v1" }, mustNotRun);
    assert.deepEqual([second.ran, second.reason], [false, "already_done"]);
    const { slot, state, exitCode, label, pid, host, began, ended } = second.lastRun;
    assert.deepEqual([slot, state, exitCode, label, pid], ["v1", "ended", 0, "report", process.pid]);
    assert.equal(typeof host, "string");
    assert.ok(began instanceof Date && ended instanceof Date);
});

storeTest("a fixed period has one run", async ({ name, locks, rival }) => {
    // This day has no boundary near the test.
    const start = new Date(Math.floor(Date.now() / 1000) * 1000 - HOUR_MS);
    const options = { perMs: DAY_MS, start };
    const { value } = await locks.once(name, options, (run) => [run.periodStart, run.periodEnd]);
    assert.deepEqual(value, [start, new Date(start.getTime() + DAY_MS)]);
    assert.equal((await rival.once(name, options, mustNotRun)).reason, "already_done");
});

storeTest("periods of the calendar have their lengths and their zone", async ({ name, locks }) => {
    for (const [each, length] of Object.entries({ hour: HOUR_MS, day: DAY_MS, week: 7 * DAY_MS })) {
        const { value } = await locks.once(`${name}-${each}`, { each }, (run) => run.periodEnd - run.periodStart);
        assert.equal(value, length);
    }
    const { value } = await locks.once(name, { each: "month", zone: "Asia/Tokyo" }, (run) => run.periodStart);
    const local = new Date(value.getTime() + 9 * HOUR_MS);
    assert.deepEqual([local.getUTCDate(), local.getUTCHours()], [1, 0]);
});

storeTest("a failure uses up the slot at most once", async ({ name, locks, rival }) => {
    const options = { slot: "v1", guarantee: "at_most_once" };
    await assert.rejects(locks.once(name, options, () => Promise.reject(new RangeError())), RangeError);
    assert.equal((await rival.once(name, options, mustNotRun)).lastRun.exitCode, 1);
});

storeTest("a failure is retried at least once", async ({ name, locks, rival }) => {
    const options = { slot: "v1", guarantee: "at_least_once", timeoutMs: Infinity };
    await assert.rejects(locks.once(name, options, () => Promise.reject(new RangeError())), RangeError);
    assert.equal((await rival.once(name, options, () => {})).ran, true);
    assert.equal((await locks.once(name, options, mustNotRun)).reason, "already_done");
});

storeTest("a busy lock skips a job, and a signal ends its wait", async ({ name, locks, rival }) => {
    await rival.withLock(name, { ttlMs: LONG_LEASE_MS }, async () => {
        const { ran, reason, lastRun } = await locks.once(name, { slot: "v1" }, mustNotRun);
        assert.deepEqual([ran, reason, lastRun], [false, "busy", undefined]);

        const controller = new AbortController();
        const waiter = locks.once(name, { slot: "v1", timeoutMs: WAIT_MS, signal: controller.signal }, mustNotRun);
        await waitForWaiters(rival, name, 1);
        controller.abort(new RangeError());
        await assert.rejects(waiter, RangeError);
    });
});

storeTest("work that is not marked says that it may be repeated", async ({ name, locks }) => {
    const forceRelease = () => promisify(execFile)(DLOCK, ["release", "--force", name]);
    const job = locks.once(name, { slot: "v1", guarantee: "at_least_once" }, forceRelease);
    const error = await job.catch((error) => error);
    // It is a loss if the client hears of that before the body ends.
    if (error instanceof api.LockLostError) return;
    isError("RunNotRecordedError", { kind: "not_recorded", lockName: name })(error);
});

storeTest("a standby leads after the leader", async ({ name, locks, rival }) => {
    let standby;
    const token = await locks.lead(name, { ttlMs: LONG_LEASE_MS, label: "server-1" }, async (term) => {
        assert.equal((await rival.status(name)).holders[0].label, "server-1");
        standby = rival.lead(name, (term) => term.token);
        await waitForWaiters(rival, name, 1);
        return term.token;
    });
    assert.ok(await standby > token);
});

storeTest("a loss is warned of, and followed by a new term", async ({ name, locks, warnings }) => {
    let terms = 0;
    const result = await locks.lead(name, undefined, async ({ signal }) => {
        terms += 1;
        if (terms === 1) {
            api.simulateLoss(locks, name);
            await waitUntil(() => signal.aborted);
        }
        return terms;
    });
    assert.equal(result, 2);
    await waitUntil(() => warnings.some((message) => message.includes(name)));
});

storeTest("a signal stops a leader, and a signal or close a standby", async ({ name, locks, rival }) => {
    const controller = new AbortController();
    const options = { signal: controller.signal, ttlMs: LONG_LEASE_MS };
    const leader = rival.lead(name, options, async ({ signal }) => {
        const stopped = assert.rejects(rival.lead(name, options, mustNotRun), RangeError);
        const closed = assert.rejects(locks.lead(name, mustNotRun), isError("LocksClosedError", { kind: "closed" }));
        await waitForWaiters(rival, name, 2);
        await locks.close();
        await closed;
        controller.abort(new RangeError());
        await stopped;
        await waitUntil(() => signal.aborted);
        signal.throwIfAborted();
    });
    await assert.rejects(leader, RangeError);
    await takeTurn(rival, name);
});

storeTest("a status has holders and waiters", async ({ name, locks, rival }) => {
    assert.equal((await locks.status(name, { signal: null })).held, false);
    const lease = await locks.acquire(name, { ttlMs: LONG_LEASE_MS, label: "report" });
    const waiter = rival.withLock(name, { shared: true, timeoutMs: Infinity, signal: null }, () => {});
    await waitForWaiters(locks, name, 1);
    const status = await locks.status(name);
    await lease.release();
    await waiter;

    assert.equal(typeof lease.releasePending, "boolean");
    assert.deepEqual([status.name, status.held, status.lastRun], [name, true, undefined]);
    const [[holder], [reader]] = [status.holders, status.waiters];
    assert.deepEqual([holder.token, holder.label, holder.pid], [lease.token, "report", process.pid]);
    assert.deepEqual([holder.mode, reader.mode, typeof holder.owner], ["exclusive", "shared", "string"]);
    assert.ok(reader.waitingSince instanceof Date);
    assert.equal(typeof reader.waitingMs, "number");
    await assert.rejects(locks.status(name, { signal: AbortSignal.abort(new RangeError()) }), RangeError);
});

storeTest("connect finds a wrong URL, which may be an object", async ({ locks, rival }) => {
    await locks.connect();
    await rival.connect({ timeoutMs: WAIT_MS, signal: null });

    const wrongStore = new api.Locks(new URL("nosuchstore://host"), { dlock: DLOCK });
    await assert.rejects(wrongStore.connect(), isError("InvalidRequestError", { kind: "invalid", reason: undefined }));
    await wrongStore.close();
});

storeTest("a simulated loss leaves the lock in the store", async ({ name, locks, rival }) => {
    const isLoss = isError("LockLostError", { kind: "lost", reason: "revoked", lockName: name });
    const lease = await locks.acquire(name, { ttlMs: LONG_LEASE_MS });
    api.simulateLoss(locks, name);
    assert.throws(lease.check, isLoss);
    assert.equal(await rival.tryAcquire(name), null);
    await assert.rejects(lease.release(), isLoss);
    assert.throws(() => api.simulateLoss(locks, name), api.InvalidRequestError);
});

storeTest("an error has the names of its request", async ({ name, locks, rival }) => {
    await rival.withLock(name, { ttlMs: LONG_LEASE_MS }, async () => {
        for (const lockName of [name, [name, `${name}-other`]]) {
            await assert.rejects(locks.acquire(lockName, { timeoutMs: 0 }), isError("LockBusyError", { lockName }));
        }
    });
});
