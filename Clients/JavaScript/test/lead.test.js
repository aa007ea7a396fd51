// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import process from "node:process";
import { setTimeout as pause } from "node:timers/promises";
import { LockLostError, simulateLoss } from "../mod.js";
import { aborted, HELD, storeTest, until } from "./support.js";

const LOST = `The leadership of "boss" was lost (revoked).`;

function never() {
    assert.fail("The body must not run.");
}

storeTest("a body that ends while it leads settles lead, and the next candidate follows", async (store) => {
    const locks = store.warnedClient();
    let follower;
    const first = await locks.lead("boss", { label: "10.0.0.1" }, async ({ token, check }) => {
        check();
        follower = store.client().lead("boss", { label: "standby" }, ({ token, check: _ }) => token);
        await store.untilStatusShows("boss", "standby");
        const { holders } = await locks.status("boss");
        assert.deepEqual(holders.map((holder) => [holder.label, holder.token]), [["10.0.0.1", token]]);
        return token;
    });
    assert.ok(await follower > first);

    // The loss of another lock is an error like any other.
    const error = new LockLostError("expired", "of another lock");
    await assert.rejects(locks.lead("boss", () => Promise.reject(error)), (thrown) => thrown === error);
    assert.equal((await locks.status("boss")).held, false);
    assert.deepEqual(store.warnings, []);
});

storeTest("a warning shows the control characters of a name as escapes", async (store) => {
    const locks = store.warnedClient();
    const name = "a\u009b\u2028\u202e\u007fb";
    let terms = 0;
    await locks.lead(name, async ({ signal }) => {
        if (terms++ > 0) return;
        simulateLoss(locks, name);
        await aborted(signal);
    });
    assert.ok(store.warnings[0].includes(String.raw`"a\u{9b}\u{2028}\u{202e}\u{7f}b"`), store.warnings[0]);
});

storeTest("after a forced release, lead waits for the body, warns, and serves a second term", async (store) => {
    const locks = store.warnedClient();
    const steps = [];
    const result = await locks.lead("boss", async ({ signal }) => {
        steps.push("begin");
        if (steps.length > 1) return "second";
        assert.equal(store.dlockSync("release", "--force", "boss"), 0);
        await aborted(signal);
        steps.push((await locks.status("boss")).held);
        return "discarded";
    });
    assert.equal(result, "second");
    assert.deepEqual(steps, ["begin", false, "begin"]);
    assert.deepEqual(store.warnings, [LOST]);
});

storeTest("a leader whose dlock is killed leads again with a new one", async (store) => {
    const { locks, pid } = store.watchedClient();
    const pids = [];
    await locks.lead("boss", async ({ signal }) => {
        pids.push(pid());
        if (pids.length > 1) return;
        process.kill(pid(), "SIGKILL");
        await aborted(signal);
    });
    assert.equal(new Set(pids).size, 2);
    assert.match(store.warnings[0], /dlock_ended/);
});

storeTest("a standby whose dlock is killed campaigns again with a new one", async (store) => {
    const { locks, pid } = store.watchedClient();
    const lease = await store.client().acquire("boss");
    const standby = locks.lead("boss", { label: "standby" }, ({ check: _ }) => "led");
    await store.untilStatusShows("boss", "standby");
    process.kill(pid(), "SIGKILL");
    await Promise.race([standby, until(() => store.warnings.length > 0)]);
    await lease.release();
    assert.equal(await standby, "led");
    assert.deepEqual(store.warnings, [`dlock has ended during the campaign for "boss".`]);
});

storeTest("after a loss, the body's own error is warned of, but not the abort", async (store) => {
    const locks = store.warnedClient();
    const endings = [
        (signal) => signal.throwIfAborted(),
        (signal) => pause(60_000, undefined, { signal }),
        () => Promise.reject(new RangeError("own")),
        () => Promise.reject(Object.create(null)),
    ];
    await locks.lead("boss", ({ signal }) => {
        if (endings.length === 0) return;
        simulateLoss(locks, "boss");
        return endings.shift()(signal);
    });
    const threw = `After its loss, the leader of "boss" threw`;
    assert.deepEqual(store.warnings, [LOST, LOST, LOST, `${threw} RangeError: own`, LOST, `${threw} an object`]);
});

storeTest("many terms leave no listener on the caller's signal", async (store) => {
    const locks = store.warnedClient();
    const shutdown = new AbortController().signal;
    const reasons = [];
    await locks.lead("boss", { signal: shutdown }, ({ signal }) => {
        assert.equal(getEventListeners(shutdown, "abort").length, 1);
        if (reasons.length === 20) return;
        simulateLoss(locks, "boss");
        reasons.push(signal.reason.reason);
    });
    assert.deepEqual(reasons, Array(20).fill("revoked"));
    assert.equal(getEventListeners(shutdown, "abort").length, 0);
});

storeTest("the signal and close() end a campaign", async (store) => {
    const locks = store.client();
    const rival = store.client();
    await rival.withLock("boss", async () => {
        const controller = new AbortController();
        const options = { signal: controller.signal, label: "first" };
        const first = assert.rejects(locks.lead("boss", options, never), RangeError);
        const second = assert.rejects(locks.lead("boss", { label: "second" }, never), { name: "LocksClosedError" });
        await until(async () => (await rival.status("boss")).waiters.length === 2);
        controller.abort(new RangeError());
        await first;
        await assert.rejects(locks.lead("boss", options, never), RangeError);
        await locks.close();
        await second;
        assert.deepEqual((await rival.status("boss")).waiters, []);
    });
});

storeTest("the signal aborts a leader's signal, and the lock is held until the body ends", async (store) => {
    const locks = store.client();
    const controller = new AbortController();
    const result = await locks.lead("boss", { signal: controller.signal }, async ({ signal, check }) => {
        controller.abort("shutdown");
        assert.equal(await locks.tryAcquire("boss"), null);
        check();
        return signal.reason;
    });
    assert.equal(result, "shutdown");
    assert.equal((await locks.status("boss")).held, false);
});

storeTest("no campaign follows a loss after the signal or close()", async (store) => {
    const locks = store.warnedClient();
    const controller = new AbortController();
    const stopped = locks.lead("boss", { signal: controller.signal }, () => {
        simulateLoss(locks, "boss");
        controller.abort(new RangeError());
    });
    await assert.rejects(stopped, RangeError);
    const closed = locks.lead("boss", async () => {
        await locks.close();
        simulateLoss(locks, "boss");
    });
    await assert.rejects(closed, { name: "LocksClosedError" });
    assert.deepEqual(store.warnings, [LOST, LOST]);
});

storeTest("a loss before the body campaigns again, and a denial does not", async (store) => {
    const { dlock, requests } = store.scriptedAnswers([
        [{ event: "ended", error: "lost", reason: "removed", message: "why" }],
        [{ ...HELD, deadline: 0 }],
        [{ event: "ended", error: "denied", message: "why" }],
    ]);
    await assert.rejects(store.warnedClient(dlock).lead("boss", never), { name: "AccessDeniedError" });
    assert.deepEqual(requests().map(({ op }) => op), ["lead", "lead", "release", "lead"]);
});

storeTest("a campaign fails if dlock cannot start, or the call is wrong", async (store) => {
    for (const dlock of [`${store.folder}/missing`, store.script("exit 1")]) {
        await assert.rejects(store.client(dlock).lead("boss", never), { name: "DlockError" });
    }
    const locks = store.client();
    for (const args of [["boss"], ["boss", never, {}], ["boss", null, never], ["boss", { timeoutMs: 1 }, never]]) {
        await assert.rejects(locks.lead(...args), { kind: "invalid", lockName: "boss" });
    }
});

storeTest("a program stays while it campaigns and leads, and then exits", async (store) => {
    const lease = await store.client().acquire("boss");
    const source = `
        let terms = 0;
        const body = ({ signal }) => {
            terms += 1;
            return terms > 1 ? "done" : new Promise((resolve) => signal.onabort = resolve);
        };
        console.warn = console.log;
        locks.lead("boss", body).then(console.log);`;
    const output = store.program(source);
    await store.untilStatusShows("boss", "program.mjs");
    await lease.release();
    await until(() => store.dlockSync("release", "--force", "boss") === 0);
    assert.match(await output, /^swift-distributed-locks: The leadership of "boss" was lost \(\w+\)\.\ndone\n$/);
});
