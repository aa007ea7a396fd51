// What programs name: the options, result fields and errors. Other files test the behaviour, and types.ts the types.

import assert from "node:assert/strict";
import { test } from "node:test";
import * as api from "../mod.js";
import { statusOf } from "../src/status.js";
import { storeTest } from "./support.js";

const HOUR_MS = 3_600_000;

test("each error can be created, and catches no other", () => {
    const errors = {
        AccessDeniedError: new api.AccessDeniedError("denied", "text"),
        DlockError: new api.DlockError("text"),
        InvalidRequestError: new api.InvalidRequestError("invalid", "text"),
        JobFailedError: new api.JobFailedError("job_failed", "text"),
        LockBusyError: new api.LockBusyError("busy", "text"),
        LockLostError: new api.LockLostError("revoked", "text"),
        LockReleasedError: new api.LockReleasedError(),
        LocksClosedError: new api.LocksClosedError(),
        LockTimeoutError: new api.LockTimeoutError("timed_out", "text"),
        RunNotRecordedError: new api.RunNotRecordedError("not_recorded", "text"),
        StoreError: new api.StoreError("unreachable", "text"),
    };
    for (const [name, error] of Object.entries(errors)) {
        assert.ok(error instanceof api.LockError && error instanceof Error, name);
        assert.deepEqual(Object.keys(errors).filter((other) => error instanceof Reflect.get(api, other)), [name]);
        assert.deepEqual([error.name, error.lockName], [name, undefined]);
    }
    const { DlockError, LockLostError, LockReleasedError, LocksClosedError, StoreError } = errors;
    assert.deepEqual([StoreError.kind, StoreError.message], ["unreachable", "text"]);
    assert.deepEqual([DlockError.kind, DlockError.message], ["dlock", "text"]);
    assert.deepEqual([LockLostError.kind, LockLostError.reason, LockLostError.message], ["lost", "revoked", "text"]);
    assert.deepEqual([LockReleasedError.kind, LocksClosedError.kind], ["released", "closed"]);
});

test("a status has each field of dlock's", () => {
    const time = new Date("2027-06-01T00:00:00.000Z");
    const fields = [
        ["wanted_count", 2, "wantedCount", 2],
        ["wanted_resources", ["x"], "wantedResources", ["x"]],
        ["held_since", time.toISOString(), "heldSince", time],
        ["held_seconds", 1.5, "heldMs", 1500],
        ["remaining_seconds", 2.5, "remainingMs", 2500],
        ["goes_next", true, "goesNext", true],
        ["guarded_by", 7, "guardedBy", 7],
    ];
    const unchanged = { host: "h", user: "u", owner: "o", resource: "r", permits: 2, paused: true, hold: true };
    const sent = Object.fromEntries(fields.map(([field, value]) => [field, value]));
    const converted = Object.fromEntries(fields.map(([, , member, value]) => [member, value]));
    const status = statusOf({ server: "db1", holders: [{ ...unchanged, ...sent }] });
    assert.deepEqual(status, { server: "db1", holders: [{ ...unchanged, ...converted }] });
});

storeTest("the options may be undefined, and a plain lease has no resources", async (store) => {
    const locks = store.client();
    const { token, tokens, resource, resources } = await locks.withLock("a", undefined, (lease) => lease);
    assert.deepEqual([tokens, resource, resources], [[token], undefined, []]);
    assert.equal(await locks.lead("a", undefined, ({ signal }) => signal.aborted), false);
});

storeTest("each request accepts its options", async (store) => {
    const locks = store.client();
    const times = { ttlMs: HOUR_MS, holdAtMostMs: HOUR_MS };
    await locks.connect({ timeoutMs: HOUR_MS, signal: null });
    await locks.lead("a", { ttlMs: HOUR_MS, restart: "on_loss", signal: null }, (term) => term.check());
    const pool = { ...times, oneOf: ["x"], pick: "random" };
    assert.equal(await locks.withLock("pool", pool, (lease) => lease.resource), "x");
    const job = { ...times, slot: "v1", guarantee: "at_most_once" };
    const { value: { lastRun } } = await locks.once("job", job, () => locks.status("job", { signal: null }));
    assert.deepEqual([lastRun.state, typeof lastRun.host], ["running", "string"]);
});

storeTest("holdAtMostMs frees the lock, and reports a loss", async (store) => {
    const work = store.client().withLock("a", { holdAtMostMs: 1000 }, () => store.client().withLock("a", () => {}));
    await assert.rejects(work, { name: "LockLostError", reason: "held_too_long" });
});

storeTest("each period of the calendar has its length", async (store) => {
    const locks = store.client();
    for (const [each, hours] of Object.entries({ hour: 1, day: 24, week: 7 * 24 })) {
        const { value } = await locks.once(each, { each }, (run) => run.periodEnd - run.periodStart);
        assert.equal(value, hours * HOUR_MS);
    }
});
