// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import process from "node:process";
import { JobFailedError, RunNotRecordedError, simulateLoss } from "../mod.js";
import { Request } from "../src/request.js";
import { blockUntil, HELD, storeTest, until } from "./support.js";

const DAY_MS = 86_400_000;
const LONG_PERIOD = { perMs: 1000 * DAY_MS };
const AT_LEAST_ONCE = { slot: "v1", guarantee: "at_least_once" };

function never() {
    assert.fail("The body must not run.");
}

function outcomes(requests) {
    return requests().filter(({ op }) => op === "release").map(({ outcome }) => outcome);
}

storeTest("a period has one run, whose body is told the period", async (store) => {
    const start = new Date(Date.now() - DAY_MS);
    const options = { perMs: 7 * DAY_MS, start, label: "reporter" };
    const first = await store.client().once("job", options, ({ periodStart, periodEnd, token, check, signal }) => {
        check();
        return [periodStart, periodEnd - periodStart, typeof token, signal.aborted];
    });
    assert.deepEqual(first, { ran: true, value: [start, 7 * DAY_MS, "bigint", false] });

    const { ran, reason, lastRun } = await store.client().once("job", options, never);
    assert.deepEqual([ran, reason], [false, "already_done"]);
    const { slot, state, exitCode, pid, label, began, ended } = lastRun;
    assert.deepEqual([slot, state, exitCode, pid, label], [start.toISOString(), "ended", 0, process.pid, "reporter"]);
    assert.ok(start < began && began <= ended);
});

storeTest("a call shortly before its period waits for it, whatever its timeout", async (store) => {
    const locks = store.client();
    await locks.connect();
    // On a slow machine the period has begun before the calls, with the same result.
    const start = new Date(Date.now() + 1000);
    const options = { perMs: 7 * DAY_MS, start };
    const body = ({ periodStart }) => ({ periodStart, isEarly: new Date() < start });
    const jobs = [locks.once("a", options, body), locks.once("b", { ...options, timeoutMs: 1 }, body)];
    for (const result of await Promise.all(jobs)) {
        assert.deepEqual(result, { ran: true, value: { periodStart: start, isEarly: false } });
    }
});

storeTest("an aborted wait for a period leaves no mark and no lock", async (store) => {
    const locks = store.client();
    await locks.connect();
    const start = new Date(Date.now() + 29_000);
    const controller = new AbortController();
    const events = [];
    const { receive } = Request.prototype;
    Request.prototype.receive = function (event) {
        events.push(event.event);
        receive.call(this, event);
    };
    try {
        const waiting = locks.once("job", { perMs: 7 * DAY_MS, start, signal: controller.signal }, never);
        await until(() => events.length > 0);
        assert.equal(events[0], "waiting");
        assert.equal(store.dlockSync("run", "--no-wait", "job", "--", "true"), 0);
        controller.abort(new RangeError());
        await assert.rejects(waiting, RangeError);
        await until(() => events.includes("ended"));
    } finally {
        Request.prototype.receive = receive;
    }
    assert.ok(new Date() < start);
    const { held, lastRun } = await locks.status("job");
    assert.deepEqual([held, lastRun], [false, undefined]);
});

storeTest("a month in Berlin begins at midnight there, which is the month before in UTC", async (store) => {
    const zone = "Europe/Berlin";
    const { value: run } = await store.client().once("job", { each: "month", zone }, (run) => run);
    const format = new Intl.DateTimeFormat("en-GB", { timeZone: zone, dateStyle: "short", timeStyle: "medium" });
    // As in the manual.
    const month = new Intl.DateTimeFormat("sv-SE", { timeZone: zone, year: "numeric", month: "2-digit" });
    assert.equal(month.format(run.periodStart.getTime() - 1), run.periodStart.toISOString().slice(0, 7));
    assert.equal(month.format(run.periodStart), run.periodEnd.toISOString().slice(0, 7));
    for (const boundary of [run.periodStart, run.periodEnd]) {
        assert.match(format.format(boundary), /^01\/.* 00:00:00$/);
        assert.ok(boundary.getUTCDate() >= 28);
    }
});

storeTest("a slot has no period, and another slot has its own run", async (store) => {
    const locks = store.client();
    const hasPeriod = (run) => "periodStart" in run || "periodEnd" in run;
    assert.deepEqual(await locks.once("job", { slot: "v1" }, hasPeriod), { ran: true, value: false });
    assert.equal((await locks.once("job", { slot: "v1" }, never)).lastRun.slot, "v1");
    assert.equal((await locks.once("job", { slot: "v2" }, hasPeriod)).ran, true);
});

storeTest("a body that throws releases the lock, and uses up only an at-most-once slot", async (store) => {
    const locks = store.client();
    const fail = () => {
        throw new RangeError();
    };
    await assert.rejects(locks.once("most", { slot: "v1" }, fail), RangeError);
    assert.equal((await locks.status("most")).held, false);
    const error = await locks.once("most", { slot: "v1" }, never).catch((error) => error);
    assert.ok(error instanceof JobFailedError, error);
    assert.deepEqual([error.kind, error.lockName], ["job_failed", "most"]);

    await assert.rejects(locks.once("least", AT_LEAST_ONCE, fail), RangeError);
    assert.equal((await locks.once("least", AT_LEAST_ONCE, () => {})).ran, true);
    assert.equal((await locks.once("least", AT_LEAST_ONCE, never)).reason, "already_done");
});

storeTest("a program that exits in the body leaves an interrupted run", async (store) => {
    await store.program(`await locks.once("job", { slot: "v1" }, () => process.exit(0));`);
    const locks = store.client();
    await locks.withLock("job", () => {});
    assert.equal((await locks.status("job")).lastRun.state, "interrupted");
    await assert.rejects(locks.once("job", { slot: "v1" }, never), JobFailedError);
});

storeTest("a period whose run has failed is skipped, and says so", async (store) => {
    const locks = store.warnedClient();
    await assert.rejects(locks.once("job", LONG_PERIOD, () => Promise.reject(new RangeError())), RangeError);
    const { reason, failed, lastRun } = await locks.once("job", LONG_PERIOD, never);
    assert.deepEqual([reason, failed, lastRun.failed, lastRun.exitCode], ["already_done", true, true, 1]);
});

storeTest("a busy lock is a result for a period, and an error for a named slot", async (store) => {
    const locks = store.client();
    const lease = await store.client().acquire("job");
    for (const [timeoutMs, kind] of [[0, "busy"], [20, "timed_out"]]) {
        const result = await locks.once("job", { ...LONG_PERIOD, timeoutMs }, never);
        assert.deepEqual(result, { ran: false, reason: "busy", failed: false });
        await assert.rejects(locks.once("job", { slot: "v1", timeoutMs }, never), { kind });
    }
    await lease.release();
});

storeTest("a due job waits for the holder by default", async (store) => {
    for (const [name, options] of Object.entries({ slot: { slot: "v1" }, period: LONG_PERIOD })) {
        const lease = await store.client().acquire(name);
        const waiting = store.client().once(name, { ...options, ttlMs: 600_000, label: "patient" }, () => "done");
        await store.untilStatusShows(name, "patient");
        await lease.release();
        assert.deepEqual(await waiting, { ran: true, value: "done" });
    }
});

storeTest("only a timeout that is given is sent", async (store) => {
    const { dlock, requests } = store.scriptedAnswers([[HELD], [HELD], [HELD]]);
    const locks = store.client(dlock);
    for (const timeoutMs of [undefined, Infinity, 0]) await locks.once("job", { each: "day", timeoutMs }, () => {});
    const sent = requests().filter(({ op }) => op === "once").map((each) => [each.timeout_seconds, each.no_timeout]);
    assert.deepEqual(sent, [[undefined, undefined], [undefined, true], [0, undefined]]);
});

storeTest("an aborted wait leaves the slot to the next call", async (store) => {
    const locks = store.client();
    const lease = await locks.acquire("job");
    const controller = new AbortController();
    const { signal } = controller;
    const waiting = locks.once("job", { slot: "v1", timeoutMs: Infinity, signal, label: "patient" }, never);
    await store.untilStatusShows("job", "patient");
    controller.abort(new RangeError());
    await assert.rejects(waiting, RangeError);
    assert.equal(getEventListeners(signal, "abort").length, 0);
    await lease.release();
    assert.equal((await locks.once("job", { slot: "v1", timeoutMs: Infinity }, () => {})).ran, true);
});

storeTest("a release in the body warns, keeps the lock, and changes no outcome", async (store) => {
    const locks = store.warnedClient();
    const work = locks.once("job", AT_LEAST_ONCE, async (run) => {
        await run.release();
        await run[Symbol.asyncDispose]();
        assert.equal(await locks.tryAcquire("job"), null);
        throw new RangeError();
    });
    await assert.rejects(work, RangeError);
    assert.equal((await locks.once("job", AT_LEAST_ONCE, ({ release }) => release())).ran, true);
    assert.equal((await locks.once("job", AT_LEAST_ONCE, never)).lastRun.exitCode, 0);
    assert.deepEqual(store.warnings, Array(3).fill(`The run of "job" keeps its lock until its body ends.`));
});

storeTest("a bad job is refused, with the option's name, before anything is marked", async (store) => {
    const locks = store.client();
    const refusals = [
        [{}, /each.*perMs.*slot/],
        [{ each: "day", slot: "v1" }, /each.*slot/],
        [{ each: "fortnight" }, /each/],
        [{ each: "day", zone: "Europe/Atlantis" }, /Atlantis/],
        [{ perMs: 0 }, /a period lasts from 1 ms/],
        [{ perMs: "1d" }, /perMs/],
        [{ perMs: 1000, start: 0 }, /start must be a valid Date/],
        [{ perMs: 1000, start: new Date(NaN) }, /start must be a valid Date/],
        [{ slot: "v1", guarantee: "exactly_once" }, /guarantee/],
        [{ slot: "v1", shared: true }, /Unknown option shared/],
        [undefined, /plain object/],
    ];
    for (const [options, message] of refusals) {
        await assert.rejects(locks.once("job", options, never), { kind: "invalid", lockName: "job", message });
    }
    await assert.rejects(locks.once(["job"], { slot: "v1" }, never), { kind: "invalid" });
    await assert.rejects(locks.once("job", never), { message: /once\(name, options, body\)/ });
    assert.equal((await locks.status("job")).lastRun, undefined);
});

storeTest("a withdrawn job, and a grant that comes too late, tell dlock that no body has started", async (store) => {
    const { dlock, requests } = store.scriptedAnswers([[{ ...HELD, deadline: 0 }], [], []]);
    const locks = store.client(dlock);
    await assert.rejects(locks.once("late", { slot: "v1" }, never), { name: "LockLostError", reason: "expired" });

    const controller = new AbortController();
    const aborted = locks.once("aborted", { slot: "v1", signal: controller.signal }, never);
    controller.abort(new RangeError());
    await assert.rejects(aborted, RangeError);

    const closed = assert.rejects(locks.once("closed", { slot: "v1" }, never), { name: "LocksClosedError" });
    await locks.close();
    await closed;
    assert.deepEqual(outcomes(requests), Array(3).fill("not_started"));
});

storeTest("a signal that aborts between the grant and the body leaves the job unstarted", async (store) => {
    // The check() of the first lease delivers the grant, so no microtask runs before the abort.
    const { dlock, requests } = store.scriptedAnswers([[HELD], [HELD, { event: "warning", message: "granted" }]]);
    const locks = store.warnedClient(dlock);
    const lease = await locks.acquire("other");
    const controller = new AbortController();
    const work = locks.once("job", { slot: "v1", signal: controller.signal }, never);
    blockUntil(() => lease.check() ?? store.warnings.length > 0);
    controller.abort(new RangeError());
    await assert.rejects(work, RangeError);
    await lease.release();
    assert.deepEqual(outcomes(requests), ["not_started", undefined]);
});

storeTest("a job that has lost its lock throws, and still tells dlock its outcome", async (store) => {
    const { dlock, requests } = store.scriptedAnswers([[HELD], [HELD]]);
    const locks = store.client(dlock);
    const cause = new RangeError();
    await assert.rejects(locks.once("job", { slot: "v1" }, () => simulateLoss(locks, "job")), { reason: "revoked" });
    const failing = locks.once("job", { slot: "v2" }, () => {
        simulateLoss(locks, "job");
        throw cause;
    });
    await assert.rejects(failing, { name: "LockLostError", cause });
    assert.deepEqual(outcomes(requests), ["succeeded", "failed"]);
});

storeTest("at-least-once work that succeeds after a forced release is not recorded", async (store) => {
    const locks = store.client();
    const work = locks.once("job", AT_LEAST_ONCE, async ({ signal }) => {
        assert.equal(store.dlockSync("release", "--force", "job"), 0);
        await until(() => signal.aborted);
    });
    const error = await work.catch((error) => error);
    assert.ok(error instanceof RunNotRecordedError, error);
    assert.deepEqual([error.kind, error.lockName], ["not_recorded", "job"]);
    assert.equal((await locks.once("job", AT_LEAST_ONCE, () => {})).ran, true);
});
