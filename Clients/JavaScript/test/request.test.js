// @ts-nocheck: tests pass wrong types on purpose.
// One request, the ring buffer and the clock, without a dlock process. A `Request` is the client's state of one call to
// `dlock serve`: no step but an unlimited wait for a lock may hang if dlock is silent, and a loss is final.
//
// The tests pass it dlock's events themselves; `HELD` is a grant. Deadlines in events are in seconds, and all other
// times in milliseconds. dlock gets 15 s for an answer that is due, and 60 s if it may have to start or connect.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Call } from "../src/call.js";
import { Clock } from "../src/clock.js";
import { leaseOf } from "../src/lease.js";
import { CONNECT, HISTORY, LEAD, PERIOD_JOB, STATUS } from "../src/operations.js";
import { Request } from "../src/request.js";
import { createRing, put, take } from "../src/ring.js";
import { HELD, until } from "./support.js";

const CALL = new Call("a", new Error());

/** A session whose dlock never answers, and whose time is set by the test. */
class SilentLink {
    time = 0;
    releases = 0;
    now = () => this.time;
    hasPassed = (deadline) => this.time >= deadline();
    refresh() {}
    forget() {}
    warn() {}

    release() {
        this.releases += 1;
        return true;
    }

    startTimeout(limitMs, giveUp) {
        this.timer = { limitMs, giveUp };
        return () => this.timer = undefined;
    }
}

test("a start, a try and a wait time out if dlock is silent, and withdraw", async () => {
    // `undefined`: the request is not sent yet, since dlock is starting. 0: a try. Otherwise a wait with a timeout.
    for (const [timeoutMs, limitMs] of [[undefined, 60_000], [0, 60_000], [2 ** 33, 2 ** 33 + 15_000]]) {
        const link = new SilentLink();
        const request = new Request(link, CALL);
        if (timeoutMs !== undefined) request.wasSent(timeoutMs);
        assert.equal(link.timer.limitMs, limitMs);
        link.timer.giveUp();
        await assert.rejects(request.answer, { name: "DlockError" });
        assert.equal(link.releases, 1);
    }
});

test("a release times out after 15 s if dlock is silent", async () => {
    const link = new SilentLink();
    const request = new Request(link, CALL);
    request.receive(HELD);
    const release = request.release();
    assert.equal(link.timer.limitMs, 15_000);
    link.timer.giveUp();
    await assert.rejects(release, { name: "DlockError" });
});

// A campaign (`LEAD`) is a wait to become the leader. dlock chooses how long a job waits.
test("without a timeout, only a campaign or a job waits for dlock without a limit", () => {
    const limits = [[STATUS, 60_000], [HISTORY, 60_000], [CONNECT, 60_000], [LEAD, Infinity], [PERIOD_JOB, Infinity]];
    for (const [operation, limitMs] of limits) {
        const link = new SilentLink();
        new Request(link, CALL, operation).wasSent(undefined);
        assert.equal(link.timer.limitMs, limitMs, operation.op);
    }
});

test("each wait for a period extends the time for the answer, but not that for a release", () => {
    for (const [timeoutMs, limitMs] of [[0, 60_000], [1000, 16_000]]) {
        const link = new SilentLink();
        const request = new Request(link, CALL, PERIOD_JOB);
        request.wasSent(timeoutMs);
        for (const seconds of [25, 0.5]) {
            request.receive({ event: "waiting", seconds });
            assert.equal(link.timer.limitMs, limitMs + seconds * 1000);
        }
        request.answer.catch(() => {});
        request.withdraw(new RangeError());
        request.receive({ event: "waiting", seconds: 25 });
        assert.equal(link.timer.limitMs, 15_000);
    }
});

test("the release of a job gives dlock the rest of the lease to record the run", async () => {
    const link = new SilentLink();
    const request = new Request(link, CALL, PERIOD_JOB);
    request.receive({ ...HELD, deadline: 25 });
    const release = request.release();
    // The 25 s that are left of the lease, and 15 s for the answer.
    assert.equal(link.timer.limitMs, 40_000);
    request.receive({ event: "ended" });
    await release;
});

test("a renewal moves the deadline, which aborts the signal for good", async () => {
    const link = new SilentLink();
    const request = new Request(link, CALL);
    request.receive({ ...HELD, deadline: 1 });
    link.time = 1999;
    request.receive({ event: "renewed", deadline: 2, reason: "held_too_long" });
    request.check();
    link.time = 2000;
    await until(() => request.signal.aborted);
    // This renewal comes after the loss, and must change neither the loss nor its reason.
    request.receive({ event: "renewed", deadline: 3, reason: "expired" });
    assert.throws(() => request.check(), { reason: "held_too_long" });
    assert.equal(link.releases, 0);
    request.receive({ event: "ended" });
});

test("errors of the store have their class and kind", async () => {
    const names = {
        unreachable: "StoreError",
        store_failed: "StoreError",
        denied: "AccessDeniedError",
        unsupported: "InvalidRequestError",
        of_a_later_release: "LockError",
    };
    for (const [kind, name] of Object.entries(names)) {
        const request = new Request(new SilentLink(), CALL);
        request.receive({ event: "ended", error: kind, message: "why" });
        await assert.rejects(request.answer, { name, kind, message: "why" });
    }
});

test("a signal that is first read after the loss is aborted", () => {
    const request = new Request(new SilentLink(), CALL);
    request.receive(HELD);
    request.receive({ event: "lost", reason: "revoked", message: "by force" });
    assert.equal(request.signal.reason.reason, "revoked");
});

test("the limit of open requests has its reason", async () => {
    const request = new Request(new SilentLink(), CALL);
    request.receive({ event: "ended", error: "invalid", reason: "too_many_requests", message: "why" });
    await assert.rejects(request.answer, { name: "InvalidRequestError", reason: "too_many_requests" });
});

test("a lease tells whether the store has confirmed its release", async () => {
    for (const pending of [undefined, true]) {
        const request = new Request(new SilentLink(), CALL);
        request.receive(HELD);
        const lease = leaseOf(request, HELD);
        const release = lease.release();
        request.receive({ event: "ended", pending });
        await release;
        assert.equal(lease.releasePending, pending === true);
    }
});

test("a ring keeps its bytes when it wraps, and when its counters overflow", () => {
    const ring = createRing();
    // The counters are 32-bit integers, two bytes before their overflow.
    ring.written[0] = 2 ** 31 - 2;
    ring.read[0] = 2 ** 31 - 2;
    const rest = put(ring, Uint8Array.of(1, 2, 3, 4));
    assert.equal(put(ring, rest).length, 0);
    assert.deepEqual(take(ring), Uint8Array.of(1, 2, 3, 4));
    assert.equal(take(ring).length, 0);
});

test("the clock counts a suspension, and never goes back", () => {
    let wall = 0;
    // The arguments read the steady clock and the wall clock. In a suspension only the wall clock advances.
    const clock = new Clock(() => 7, () => wall);
    wall = 5000;
    assert.equal(clock.now(), 5007);
    wall = 0;
    assert.equal(clock.now(), 5007);
});

test("a stall between two readings is no suspension", () => {
    let time = 0;
    // Each reading of the wall clock stalls for 10 s, which the steady clock counts too.
    const clock = new Clock(() => time, () => time += 10_000);
    clock.now();
    assert.equal(clock.missed, 0);
});
