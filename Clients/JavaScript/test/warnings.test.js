// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import process from "node:process";
import { Locks } from "../mod.js";
import { DLOCK, HELD, sayHello, storeTest } from "./support.js";

const WARNING = { event: "warning", message: "slow store" };

storeTest("only a client with onWarning asks dlock for its warnings, and needs no permission for it", async (store) => {
    const dlock = store.script(`
        ${sayHello()}
        read -r request
        [ "$DLOCK_SERVE_WARNINGS" = 1 ] && echo '${JSON.stringify(WARNING)}'
        echo '{"event":"ended","id":1}'
        read -r request`);
    const source = `
        console.warn = console.log;
        await locks.connect();
        await new Locks("/store", { dlock: "${dlock}", onWarning: (text) => console.log("got", text) }).connect();`;
    assert.equal(await store.program(source, dlock), "got slow store\n");
});

storeTest("an onWarning that throws or rejects breaks no lock, and loses no warning", async (store) => {
    const { dlock } = store.scriptedAnswers([[WARNING, HELD]]);
    const source = `
        console.warn = console.log;
        for (const onWarning of [() => { throw "thrown"; }, () => Promise.reject("rejected")]) {
            const token = await new Locks("/store", { dlock: "${dlock}", onWarning }).withLock("a", (a) => a.token);
            console.log(String(token));
        }`;
    const printed = (error) => `swift-distributed-locks: slow store (onWarning threw ${error})\n1\n`;
    assert.equal(await store.program(source, dlock), printed("thrown") + printed("rejected"));
});

storeTest("the warning about an undefined URL goes to onWarning", async (store) => {
    const { dlock } = store.scriptedAnswers([[HELD]], { hello: { default_store: true } });
    const source = `await new Locks(undefined, { dlock: "${dlock}", onWarning: console.log }).withLock("a", () => {});`;
    assert.match(await store.program(source, dlock), /^the URL given to new Locks is undefined/);
});

const LOCK = `withLock("a", () => {})`;
const SHARED_WORK = [
    `once("a", { slot: "v1" }, () => {})`,
    `lead("a", () => {})`,
    `withLock("pool", { oneOf: ["x", "y"] }, () => {})`,
];

/** Makes each call twice in one program, on a new client each time. dlock's `hello` says if the store is the default. */
async function warningsOf(store, calls, { url = "", isDefault = true } = {}) {
    const hello = { default_store: isDefault };
    const { dlock } = store.scriptedAnswers([[HELD]], { hello });
    const statements = [...calls, ...calls].map((call) => `await new Locks(${url}).${call};`);
    const env = { PATH: `${store.folder}:${process.env.PATH}` };
    const output = await store.program(["console.warn = console.log;", ...statements].join("\n"), dlock, { env });
    return output.split("\n").filter((line) => line !== "");
}

storeTest("a job, a leader and a pool on the default store warn once, but a plain lock does not", async (store) => {
    for (const call of SHARED_WORK) {
        const warnings = await warningsOf(store, [call]);
        assert.equal(warnings.length, 1, call);
        assert.match(warnings[0], /no store is named/);
    }
    assert.deepEqual(await warningsOf(store, [LOCK]), []);
});

storeTest("they add no warning on a named store, or after an undefined URL", async (store) => {
    assert.deepEqual(await warningsOf(store, SHARED_WORK, { isDefault: false }), []);
    const warnings = await warningsOf(store, SHARED_WORK, { url: "undefined" });
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], /is undefined/);
});

/**
 * Runs `statements` in a program whose client is `warned`, and returns the warnings that it has when they end.
 * A program that exits at once would get no later ones. `warning` aborts at the first.
 */
async function warningsDuring(store, statements, options) {
    const source = `
        const messages = [];
        const warning = new AbortController();
        function onWarning(message) {
            messages.push(message);
            warning.abort();
        }
        const warned = new Locks("${store.url}", { dlock: "${DLOCK}", onWarning });
        ${statements}
        console.log(messages.join("\\n"));
        await warned.close();`;
    return await store.program(source, DLOCK, options);
}

storeTest("a slot that displaces a recent one is warned of before its call ends", async (store) => {
    const jobs = `for (let n = 1; n <= 14; n += 1) await warned.once("job", { slot: String(n) }, () => {});`;
    assert.match(await warningsDuring(store, jobs), /^"job" remembers only its last 13 slots.*\n$/);
});

storeTest("a job that is skipped for an enclosing dlock is warned of before its call ends", async (store) => {
    const job = `await warned.once("job", { slot: "v1" }, () => {});`;
    const warnings = await warningsDuring(store, job, { underLock: "job" });
    assert.match(warnings, /^the job "job" is skipped, since an enclosing dlock/);
});

storeTest("a wait for an enclosing dlock is warned of", async (store) => {
    const wait = `await warned.acquire("a", { signal: warning.signal }).catch(() => {});`;
    assert.match(await warningsDuring(store, wait, { underLock: "a" }), /^an enclosing dlock holds "a"/);
});

storeTest("an onWarning that is no function is refused", (store) => {
    assert.throws(() => new Locks(store.url, { onWarning: "log" }), { kind: "invalid", message: /onWarning/ });
});

storeTest("a subclass that changes names only in acquire is warned, once for each method", async (store) => {
    class Prefixed extends Locks {
        acquire(name, options) {
            return super.acquire(`tenant/${name}`, options);
        }

        status(name) {
            return super.status(`tenant/${name}`);
        }
    }
    const warnings = [];
    const locks = new Prefixed(store.url, { dlock: DLOCK, onWarning: (message) => warnings.push(message) });
    try {
        assert.equal((await locks.status("a")).name, "tenant/a");
        for (const slot of ["v1", "v2"]) await locks.once("a", { slot }, () => {});
        await locks.lead("a", () => {});
    } finally {
        await locks.close();
    }
    assert.deepEqual(warnings.map((message) => /Override (\w+)/.exec(message)[1]), ["once", "lead"]);
    assert.equal((await store.client().status("a")).lastRun.slot, "v2");
});
