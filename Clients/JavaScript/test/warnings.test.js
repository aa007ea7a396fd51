// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { Locks } from "../mod.js";
import { DLOCK, HELD, storeTest } from "./support.js";

const WARNING = { event: "warning", message: "slow store" };

storeTest("only a client with onWarning asks dlock for its warnings, and needs no permission for it", async (store) => {
    const dlock = store.script(`
        echo '{"event":"hello","protocol":1,"ops":["connect"]}'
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
