// The client refuses a dlock that is older than itself. Scripts stand in for dlock, and claim a version in `hello`.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { CLIENT_VERSION, isOlder } from "../src/version.js";
import { DLOCK, isGone, sayHello, storeTest, until } from "./support.js";

const REMEDY = `Install dlock ${CLIENT_VERSION} or later`;

/** A check for `assert.rejects`. @param {string[]} parts What the message must contain. */
function isDlockError(...parts) {
    return (/** @type {Error} */ error) => {
        assert.equal(error.name, "DlockError");
        for (const part of parts) assert.ok(error.message.includes(part), error.message);
        return true;
    };
}

test("the code has the version of package.json", () => {
    const manifest = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
    assert.equal(CLIENT_VERSION, manifest.version);
});

test("versions are compared as numbers", () => {
    for (const version of ["0.7.10", "0.8.1", "0.7.0\ncommit 319bdd0"]) assert.ok(isOlder(version, "0.8.2"), version);
    for (const version of ["0.8.2", "0.8.10", "0.10.0", "1.0.0", "0.9.0-beta", ""]) {
        assert.ok(!isOlder(version, "0.8.2"), version);
    }
});

storeTest("an older dlock is refused, gets no request, and ends", async (store) => {
    // It ends at the first request, so that a client that sends one fails and does not hang.
    const dlock = store.script(`echo $$ >"$0.pid"; ${sayHello({ version: "0.7.0" })}; head -n 1 >>"$0.input"`);
    const problem = `${dlock} is too old: it has version 0.7.0, and this client has ${CLIENT_VERSION}.`;
    const locks = store.client(dlock);
    const calls = [
        () => locks.acquire("a"),
        () => locks.once("a", { slot: "v1" }, assert.fail),
        () => locks.lead("a", assert.fail),
        () => locks.status("a"),
        () => locks.connect(),
    ];
    for (const call of calls) {
        await assert.rejects(call, isDlockError(problem, REMEDY));
        await until(() => isGone(Number(readFileSync(`${dlock}.pid`, "utf8"))));
    }
    assert.equal(readFileSync(`${dlock}.input`, "utf8"), "");
});

storeTest("a dlock without serve gets the same remedy", async (store) => {
    await assert.rejects(store.client(store.script("exit 64")).connect(), isDlockError("is too old", REMEDY));
});

storeTest("a hello without a version is refused", async (store) => {
    for (const version of [undefined, 8, "", "latest"]) {
        const dlock = store.script(sayHello({ version }));
        await assert.rejects(store.client(dlock).connect(), isDlockError("does not speak"));
    }
});

storeTest("a newer dlock is accepted", async (store) => {
    const dlock = store.script(`${sayHello({ version: "100.0.0" })}; exec "${DLOCK}" "$@"`);
    await store.client(dlock).withLock("a", async () => assert.equal(await store.client().tryAcquire("a"), null));
});
