// @ts-nocheck: tests pass wrong types on purpose.
// Operating a job: its history, its last failure, and a repeated run.

import assert from "node:assert/strict";
import process from "node:process";
import { JobFailedError, LockBusyError } from "../mod.js";
import { storeTest, until } from "./support.js";

const DAY_MS = 86_400_000;
const DAILY = { each: "day", zone: "America/New_York" };
const PAST = new Date("2024-01-07T00:00:00-05:00");

/** The options of a job whose present period outlasts the test. */
function weekly() {
    return { perMs: 7 * DAY_MS, start: new Date(Date.now() - DAY_MS) };
}

function periodStartOf(run) {
    return run.periodStart;
}

function fail() {
    throw new RangeError();
}

storeTest("a past period is named in the job's zone, and leaves the present one due", async (store) => {
    const locks = store.client();
    for (const period of ["2024-01-07", "2024-01-07T23:00", new Date("2024-01-08T04:00:00.001Z")]) {
        assert.deepEqual(await locks.rerun("job", { ...DAILY, period }, periodStartOf), PAST);
    }
    assert.ok((await locks.once("job", DAILY, periodStartOf)).value > PAST);
});

storeTest("without a period, only a run of the present one is repeated", async (store) => {
    const locks = store.client();
    const options = weekly();
    await assert.rejects(locks.rerun("job", options, fail), { kind: "invalid", message: /period/ });
    await locks.once("job", options, () => {});
    assert.deepEqual(await locks.rerun("job", options, periodStartOf), options.start);
});

storeTest("a wrong period or call records nothing", async (store) => {
    const locks = store.client();
    const refusal = { kind: "invalid", lockName: "job" };
    for (const period of ["9000-01-01", "yesterday", 20240107, new Date(NaN)]) {
        await assert.rejects(locks.rerun("job", { ...DAILY, period }, fail), refusal);
    }
    await assert.rejects(locks.rerun("job", { slot: "v1", period: PAST }, fail), refusal);
    await assert.rejects(locks.rerun("job", fail), { message: /rerun\(name, options, body\)/ });
    await assert.rejects(locks.once("job", { ...DAILY, period: PAST }, fail), { message: /Unknown option period/ });
    assert.deepEqual([await locks.history("job"), (await locks.status("job")).lastRun], [[], undefined]);
});

storeTest("a rerun repairs a named slot", async (store) => {
    const locks = store.client();
    await assert.rejects(locks.once("job", { slot: "v1" }, fail), RangeError);
    await assert.rejects(locks.once("job", { slot: "v1" }, fail), JobFailedError);
    assert.equal(await locks.rerun("job", { slot: "v1" }, () => "ran"), "ran");
    assert.equal((await locks.once("job", { slot: "v1" }, fail)).failed, false);
});

storeTest("a rerun waits for the lock, and is never skipped", async (store) => {
    const locks = store.client();
    const lease = await locks.acquire("job");
    await assert.rejects(locks.rerun("job", { ...DAILY, period: PAST, timeoutMs: 0 }, fail), LockBusyError);
    const waiting = locks.rerun("job", { ...DAILY, period: PAST, label: "patient" }, periodStartOf);
    await store.untilStatusShows("job", "patient");
    await lease.release();
    assert.deepEqual(await waiting, PAST);
});

storeTest("a failed attempt can be found and repeated", async (store) => {
    const locks = store.warnedClient();
    const options = { ...weekly(), guarantee: "at_least_once", label: "billing" };
    // A job does not wait for its history.
    const historyWith = async (exitCodes) => {
        await until(async () => (await locks.history("job")).map(({ exitCode }) => exitCode).join() === exitCodes);
        return locks.history("job");
    };
    await assert.rejects(locks.once("job", options, fail), RangeError);
    const [failure] = await historyWith("1");
    assert.deepEqual([failure.state, failure.pid, failure.label], ["ended", process.pid, "billing"]);
    assert.ok(failure.began > options.start && failure.durationMs >= 0);

    const run = await locks.rerun("job", { ...options, period: failure.slot }, (run) => run);
    const [, success] = await historyWith("1,0");
    assert.deepEqual([run.periodStart, success.token], [options.start, run.token]);
    assert.deepEqual((await locks.status("job")).lastFailure, failure);
});
