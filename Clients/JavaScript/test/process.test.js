// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import process from "node:process";
import { blockUntil, DLOCK, isGone, storeTest, until } from "./support.js";

const HOUR_MS = 3_600_000;

/** A dlock that grants one request until `deadline`, runs `meanwhile`, and answers the release. */
function scriptedHold(store, deadline, meanwhile = "") {
    return store.script(`
    echo '{"event":"hello","protocol":1}'
    read -r request
    echo '{"event":"of_a_later_release","id":1}'
    echo '{"event":"held","id":1,"tokens":["1"],"guard_tokens":["1"],"deadline":${deadline},"reason":"expired"}'
    ${meanwhile}
    while read -r request; do
      case $request in
        *release*) touch "$0.released"; echo '{"event":"ended","id":1}' ;;
        *clock*) touch "$0.clock" ;;
      esac
    done`);
}

/** Runs `body` as if the machine had just been suspended. */
function afterSuspension(durationMs, body) {
    const now = Date.now;
    Date.now = () => now() + durationMs;
    try {
        body();
    } finally {
        Date.now = now;
    }
}

storeTest("a missing, old or foreign dlock says what to install", async (store) => {
    const fails = (dlock, message) => assert.rejects(store.client(dlock).acquire("a"), { name: "DlockError", message });
    await fails(`${store.folder}/missing`, /Cannot start.*Install dlock 0\.5\.0/);
    await fails(store.script("exit 64"), /too old.*Install/);
    await fails(store.script("exit 3"), /status 3/);
    await fails(store.script("echo usage"), /does not speak.*Install/);
    await fails(store.script(`echo '{"event":"hello","protocol":2}'`), /does not speak.*Install/);
});

storeTest("a waiting program stays, and an idle one exits", async (store) => {
    const lease = await store.client().acquire("a");
    const output = store.program(`locks.withLock("a", () => "done").then(console.log);`);
    await store.untilStatusShows("a", "program.mjs");
    await lease.release();
    assert.equal(await output, "done\n");
});

storeTest("a relative folder stays the same after a chdir", async (store) => {
    const original = process.cwd();
    try {
        process.chdir(store.folder);
        const relative = store.client(DLOCK, "./store");
        mkdirSync("other");
        process.chdir("other");
        await store.client().withLock("a", async () => assert.equal(await relative.tryAcquire("a"), null));
    } finally {
        process.chdir(original);
    }
});

storeTest("a program that exits with a lease lets dlock release it", async (store) => {
    const dlock = store.script(`"${DLOCK}" "$@"; touch "$0.finished"`);
    await store.program(`await locks.acquire("a");`, dlock);
    await until(() => existsSync(`${dlock}.finished`));
    await store.client().withLock("a", () => {});
});

storeTest("a blocked owner sees the death of dlock, and files stay locked until the release", async (store) => {
    const { locks, pid, args } = store.watchedClient();
    const lease = await locks.acquire("a");
    assert.ok(!args().includes(store.url));
    const wait = assert.rejects(locks.acquire("a"), { name: "DlockError" });
    process.kill(pid(), "SIGKILL");
    const loss = { name: "LockLostError", kind: "lost", reason: "dlock_ended" };
    assert.throws(() => blockUntil(lease.check), loss);
    await wait;
    await until(() => isGone(pid()));
    assert.equal(await locks.tryAcquire("a"), null);
    await assert.rejects(lease.release(), loss);
    await lease.release();
    await locks.withLock("a", () => assert.throws(lease.check, loss));
});

storeTest("a loss aborts the signal, and outranks the body's error", async (store) => {
    const { locks, pid } = store.watchedClient();
    const cause = new RangeError();
    const work = locks.withLock("a", async ({ signal }) => {
        process.kill(pid(), "SIGKILL");
        await once(signal, "abort");
        throw cause;
    });
    await assert.rejects(work, { name: "LockLostError", cause });
});

storeTest("a blocked owner reads its events", async (store) => {
    const renew = `
    until [ -e "$0.blocked" ]; do sleep 0.02; done
    echo '{"event":"renewed","id":1,"deadline":36000,"reason":"expired"}'
    echo '{"event":"lost","id":1,"reason":"revoked","message":"by force"}'`;
    const dlock = scriptedHold(store, 3600, renew);
    const lease = await store.client(dlock).acquire("a");
    writeFileSync(`${dlock}.blocked`, "");
    assert.throws(() => blockUntil(lease.check), { reason: "revoked" });
    // The answer to the renewal.
    await until(() => existsSync(`${dlock}.clock`));
    await assert.rejects(lease.release(), { reason: "revoked" });
});

storeTest("a deadline passes during a suspension, though dlock is silent", async (store) => {
    const dlock = scriptedHold(store, 3600);
    const lease = await store.client(dlock).acquire("a");
    afterSuspension(2 * HOUR_MS, () => assert.throws(lease.check, { reason: "expired" }));
    await until(() => existsSync(`${dlock}.clock`));
    await assert.rejects(lease.release(), { reason: "expired" });
});

storeTest("a grant that comes too late is released, and starts no work", async (store) => {
    const dlock = scriptedHold(store, 0);
    let hasStarted = false;
    await assert.rejects(store.client(dlock).withLock("a", () => hasStarted = true), { reason: "expired" });
    assert.equal(hasStarted, false);
    assert.ok(existsSync(`${dlock}.released`));
});

if (!("Deno" in globalThis) && process.platform === "linux") {
    storeTest("the program's standard input stays blocking", async (store) => {
        const output = await store.program(`
            const fs = await import("node:fs");
            await locks.withLock("a", () => {});
            const flags = fs.readFileSync("/proc/self/fdinfo/0", "utf8").split("flags:")[1];
            console.log(parseInt(flags, 8) & fs.constants.O_NONBLOCK);
        `);
        assert.equal(output, "0\n");
    });
}
