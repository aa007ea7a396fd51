// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync } from "node:fs";
import process from "node:process";
import { test } from "node:test";
import { InvalidRequestError, LockBusyError, LockError, LockLostError } from "../mod.js";
import { serveCommand } from "../src/command.js";
import { DLOCK, IS_DENO, storeTest } from "./support.js";

/** Does not await, so that only the client can have kept this frame. */
function callSite(request) {
    return request().catch((error) => error);
}

function assertExplains(error, name, lockName) {
    assert.equal(error.name, name);
    assert.deepEqual(error.lockName, lockName);
    assert.ok(error.stack.startsWith(`${name}: ${error.message}\n`), error.stack);
    assert.match(error.stack, /callSite/);
}

storeTest("an error has the lock's name and the caller's stack", async (store) => {
    const locks = store.client();
    await locks.withLock("a", async () => {
        assertExplains(await callSite(() => locks.acquire("a", { timeoutMs: 1 })), "LockTimeoutError", "a");
        const group = await callSite(() => locks.withLock(["a", "b"], { timeoutMs: 0 }, () => {}));
        assertExplains(group, "LockBusyError", ["a", "b"]);
    });
    assertExplains(await callSite(() => locks.tryAcquire("c", { wait: 1 })), "InvalidRequestError", "c");
    await locks.close();
    assertExplains(await callSite(() => locks.acquire("d")), "LocksClosedError", "d");
});

storeTest("each request has its own error when dlock dies", async (store) => {
    const { locks, pid } = store.watchedClient();
    const lease = await callSite(() => locks.acquire(["a", "b"]));
    const waits = ["a", "b"].map((name) => callSite(() => locks.acquire(name)));
    process.kill(pid(), "SIGKILL");
    assertExplains(await waits[0], "DlockError", "a");
    assertExplains(await waits[1], "DlockError", "b");
    assertExplains(await lease.release().catch((error) => error), "LockLostError", ["a", "b"]);
});

storeTest("a loss that outranks the body's error has the lock's name and the caller's stack", async (store) => {
    const { locks, pid } = store.watchedClient();
    const body = async ({ signal }) => {
        process.kill(pid(), "SIGKILL");
        await once(signal, "abort");
        throw new RangeError();
    };
    assertExplains(await callSite(() => locks.withLock("a", body)), "LockLostError", "a");
});

storeTest("a message names what the caller wrote", async (store) => {
    const locks = store.client();
    await assert.rejects(locks.acquire("a", { timeoutMs: 1e15 }), { message: /^timeoutMs must be/ });
    await assert.rejects(locks.acquire("a", { holdAtMostMs: 0 }), { message: /^holdAtMostMs must be/ });
    await assert.rejects(locks.acquire("a", { count: 2 }), { message: /count and pick need oneOf/ });
    const error = await store.client(DLOCK, "unknown://host").acquire("a").catch((error) => error);
    assert.match(error.message, /new Locks/);
    assert.doesNotMatch(error.message, /DLOCK_STORE/);
});

storeTest("a failed start has its cause, and no wrong advice", async (store) => {
    const error = await store.client(store.file("not-executable", "")).acquire("a").catch((error) => error);
    assert.equal(error.name, "DlockError");
    assert.match(error.message, /may execute/);
    assert.doesNotMatch(error.message, /Install/);
    assert.match(error.cause.code ?? error.cause.name, /EACCES|PermissionDenied/);
});

const permissionFlag = ["--permission", "--experimental-permission"]
    .find((flag) => !IS_DENO && process.allowedNodeEnvironmentFlags.has(flag));
if (IS_DENO || permissionFlag) {
    storeTest("a missing permission is named", async (store) => {
        const source =
            `
            const forbidden = new Locks("/store", { dlock: "/bin/cat" });
            await forbidden.acquire("a").catch((error) => console.log(error.message));`;
        const flags = IS_DENO ? [] : [permissionFlag, "--allow-fs-read=*", "--no-warnings"];
        const output = await store.program(source, DLOCK, { flags });
        assert.match(output, IS_DENO ? /Run Deno with --allow-run=\/bin\/cat/ : /Run Node with --allow-child-process/);
        assert.doesNotMatch(output, /Install/);
    });
}

storeTest("each request is refused if no store is named", async (store) => {
    if (existsSync("/etc/dlock/store")) return;
    // A query takes no lock, so a mistake leaves this user's default folder alone.
    const source = `
        const answer = new Locks(undefined, { dlock: "${DLOCK}" }).status("a");
        console.log(await answer.then(() => "answered", ({ kind, message }) => kind + ": " + message));`;
    for (const env of [{}, { DLOCK_STORE: "" }]) {
        assert.match(await store.program(source, DLOCK, { env }), /^invalid: .*no store is named.*local/);
    }
    assert.equal(await store.program(source, DLOCK, { env: { DLOCK_STORE: store.url } }), "answered\n");
});

test("only a relative folder is made absolute", () => {
    const passed = (url) => serveCommand(url, { program: DLOCK, sendsWarnings: false }).env.DLOCK_STORE;
    for (const folder of ["./locks", "../my locks", "data/locks", "locks/"]) {
        assert.equal(passed(folder), `${process.cwd()}/${folder}`);
    }
    const others = ["local", "db1", "db1:6379/0", "user:secret@db1/0", "host=db1 password=a/b", "~/a", "redis//db1"];
    assert.deepEqual(others.map(passed), others);
});

test("instanceof accepts the errors of another copy of the package", async () => {
    const copy = await import("../src/errors.js?copy");
    const error = new copy.LockBusyError("busy", "why");
    assert.notEqual(copy.LockBusyError, LockBusyError);
    assert.ok(error instanceof LockBusyError);
    assert.ok(error instanceof LockError);
    for (const other of [error, new Error(), null, "busy"]) assert.ok(!(other instanceof LockLostError));
});

test("a program's subclass keeps its name and identity", () => {
    class Mine extends InvalidRequestError {}
    assert.equal(new Mine("invalid", "why").name, "Mine");
    assert.ok(new Mine("invalid", "why") instanceof Mine);
    assert.ok(!(new InvalidRequestError("invalid", "why") instanceof Mine));
});
