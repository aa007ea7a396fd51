// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { pause } from "../src/abort.js";
import { RestartPause } from "../src/restart-pause.js";
import { storeTest } from "./support.js";

test("the pause doubles up to a minute, until a success or a long run", () => {
    const pauses = new RestartPause();
    const series = Array.from({ length: 8 }, () => pauses.next(true, 0));
    assert.deepEqual(series, [1, 2, 4, 8, 16, 32, 60, 60].map((seconds) => seconds * 1000));
    assert.deepEqual([pauses.next(true, 59_000), pauses.next(true, 60_000), pauses.next(true, 500)], [1000, 0, 1500]);
    assert.deepEqual([pauses.next(false, 0), pauses.next(false, 0), pauses.next(true, 0)], [1000, 1000, 1000]);
});

storeTest("a pause ends with any of its signals, and leaves no listener", async () => {
    const [quiet, stop] = [new AbortController(), new AbortController()];
    const signals = [quiet.signal, stop.signal];
    const paused = pause(3_600_000, signals);
    stop.abort();
    await Promise.all([paused, pause(3_600_000, signals)]);
    assert.equal(getEventListeners(quiet.signal, "abort").length, 0);
});

storeTest("a leader restarts after a return and after an error, but not after its stop", async (store) => {
    const locks = store.warnedClient();
    const shutdown = new AbortController();
    const tokens = new Set();
    const start = performance.now();
    const leading = locks.lead("boss", { restart: "always", signal: shutdown.signal }, ({ token, check }) => {
        check();
        tokens.add(token);
        if (tokens.size === 1) return;
        if (tokens.size === 3) shutdown.abort();
        throw new RangeError(`in term ${tokens.size}`);
    });
    await assert.rejects(leading, { message: "in term 3" });
    // A timer may be a moment early.
    assert.ok(performance.now() - start > 1900);
    assert.equal(store.warnings.length, 1);
    const warning = /^The leader of "boss" has failed; campaigning again at once\. RangeError: in term 2\n +at /;
    assert.match(store.warnings[0], warning);
});

storeTest("close() ends a leader that keeps failing", async (store) => {
    // The warning comes between two terms. A term that fails during close() would throw its own error.
    let closing;
    const locks = store.client(undefined, undefined, { onWarning: () => closing ??= locks.close() });
    const leading = locks.lead("boss", { restart: "always" }, () => Promise.reject(new RangeError()));
    await assert.rejects(leading, { name: "LocksClosedError" });
    await closing;
});

storeTest("an error of the campaign is not restarted, and an unknown word is refused", async (store) => {
    const { dlock } = store.scriptedAnswers([[{ event: "ended", error: "denied" }]]);
    const locks = store.client(dlock);
    await assert.rejects(locks.lead("boss", { restart: "always" }, assert.fail), { kind: "denied" });
    await assert.rejects(locks.lead("boss", { restart: true }, assert.fail), { kind: "invalid", message: /"always"/ });
});
