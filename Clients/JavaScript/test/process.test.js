// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import process from "node:process";
import { setTimeout as pause } from "node:timers/promises";
import { blockUntil, DLOCK, IS_DENO, isGone, sayHello, storeTest, until } from "./support.js";

storeTest("a missing, old or foreign dlock says what to install", async (store) => {
    const fails = (dlock, message) => assert.rejects(store.client(dlock).acquire("a"), { name: "DlockError", message });
    await fails(`${store.folder}/missing`, /Cannot start.*Install dlock/);
    await fails(store.script("exit 64"), /too old.*Install/);
    await fails(store.script("exit 3"), /status 3/);
    await fails(store.script("echo usage"), /does not speak.*Install/);
    await fails(store.script(sayHello({ protocol: 2 })), /does not speak.*Install/);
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
    const dlock = store.scriptedHold(3600, renew);
    const lease = await store.client(dlock).acquire("a");
    writeFileSync(`${dlock}.blocked`, "");
    assert.throws(() => blockUntil(lease.check), { reason: "revoked" });
    // The answer to the renewal.
    await until(() => existsSync(`${dlock}.clock`));
    await assert.rejects(lease.release(), { reason: "revoked" });
});

storeTest("a deadline passes during a suspension, though dlock is silent", async (store) => {
    const dlock = store.scriptedHold(3600);
    // The client keeps the `Date.now` that it finds when it loads.
    const clock = store.file("clock.mjs", `const { now } = Date; Date.now = () => now() + (globalThis.sleptMs ?? 0);`);
    const source = `
        const { existsSync } = await import("node:fs");
        const lease = await locks.acquire("a");
        globalThis.sleptMs = 7_200_000;
        try {
            lease.check();
        } catch (error) {
            console.log(error.reason);
        }
        while (!existsSync("${dlock}.clock")) await new Promise((resolve) => setTimeout(resolve, 20));
        await lease.release().catch((error) => console.log(error.reason));`;
    const flags = IS_DENO ? ["--allow-read", "--preload", clock] : ["--import", clock];
    assert.equal(await store.program(source, dlock, { flags }), "expired\nexpired\n");
});

storeTest("a faked clock loses no lock", async (store) => {
    const lease = await store.client(store.scriptedHold(3600)).acquire("a");
    const { now } = Date;
    Date.now = () => now() + 7_200_000;
    try {
        lease.check();
    } finally {
        Date.now = now;
    }
    await lease.release();
});

storeTest("a grant that comes too late is released, and starts no work", async (store) => {
    const dlock = store.scriptedHold(0);
    let hasStarted = false;
    await assert.rejects(store.client(dlock).withLock("a", () => hasStarted = true), { reason: "expired" });
    assert.equal(hasStarted, false);
    assert.ok(existsSync(`${dlock}.released`));
});

storeTest("a blocked owner sees a forced release, also on files", async (store) => {
    const lease = await store.client().acquire("a");
    assert.equal(store.dlockSync("release", "--force", "a"), 0);
    assert.throws(() => blockUntil(lease.check), { reason: "revoked" });
    await assert.rejects(lease.release(), { reason: "revoked" });
});

storeTest("requests and releases leave, though the owner blocks at once", async (store) => {
    const locks = store.client();
    const leases = [await locks.acquire("a"), await locks.acquire("b")];
    const releases = leases.map((lease) => lease.release());
    const waits = [locks.acquire("c"), locks.acquire("d")];
    assert.equal(store.dlockSync("run", "b", "--", "true"), 0);
    blockUntil(() => store.dlockSync("run", "--no-wait", "d", "--", "true") !== 0);
    await Promise.all(releases);
    for (const lease of await Promise.all(waits)) await lease.release();
});

storeTest("a renewal behind a full pipe keeps the lock", async (store) => {
    // The first deadline passes while the owner is blocked. The renewal follows more than any pipe or ring holds.
    const flood = `
        until [ -e "$0.blocked" ]; do sleep 0.02; done
        yes '{"event":"of_a_later_release"}' | head -n 20000
        echo '{"event":"renewed","id":1,"deadline":36000,"reason":"expired"}'`;
    const deadline = `'$(echo "$request" | sed 's/.*"clock":\\([0-9]*\\).*/\\1 + 4/' | xargs expr)'`;
    const dlock = store.scriptedHold(deadline, flood);
    const lease = await store.client(dlock).acquire("a");
    writeFileSync(`${dlock}.blocked`, "");
    const end = performance.now() + 4000;
    blockUntil(() => performance.now() > end);
    lease.check();
    await lease.release();
});

storeTest("requests that exceed the pipe arrive whole and in order", async (store) => {
    const dlock = store.script(`
        ${sayHello()}
        echo $$ >"$0.pid"
        until [ -e "$0.go" ]; do sleep 0.02; done
        exec cat 3>&1 >"$0.input"`);
    const locks = store.client(dlock);
    const names = ["é", "b", "🔒"].map((letter) => letter.repeat(200_000));
    const waits = Promise.allSettled(names.map((name) => locks.acquire(name)));
    await pause(500);
    writeFileSync(`${dlock}.go`, "");
    const lines = () => existsSync(`${dlock}.input`) ? readFileSync(`${dlock}.input`, "utf8").split("\n") : [];
    await until(() => lines().length > names.length);
    assert.deepEqual(lines().slice(0, -1).map((line) => JSON.parse(line).names[0]), names);
    process.kill(Number(readFileSync(`${dlock}.pid`, "utf8")));
    await waits;
});

if (!IS_DENO && process.platform === "linux") {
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
