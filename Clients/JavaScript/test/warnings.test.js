// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { Locks, simulateLoss } from "../mod.js";
import { aborted, DLOCK, HELD, sayHello, storeTest } from "./support.js";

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

storeTest("a period whose run has failed is warned of once, before its call ends", async (store) => {
    const job = `await warned.once("job", { perMs: 1000 * 86_400_000 }, () => Promise.reject()).catch(() => {});`;
    assert.match(await warningsDuring(store, job.repeat(3)), /^.*failed.*\n$/);
});

storeTest("a wait for an enclosing dlock is warned of", async (store) => {
    const wait = `await warned.acquire("a", { signal: warning.signal }).catch(() => {});`;
    assert.match(await warningsDuring(store, wait, { underLock: "a" }), /^an enclosing dlock holds "a"/);
});

storeTest("a loss is warned of once, before its release", async (store) => {
    const locks = store.warnedClient();
    const forced = await locks.acquire("a");
    const simulated = await locks.acquire(["b", new TextEncoder().encode("c\n")]);
    assert.equal(store.dlockSync("release", "--force", "a"), 0);
    const keepAlive = setInterval(() => {}, 1000);
    await aborted(forced.signal).finally(() => clearInterval(keepAlive));
    simulateLoss(locks, "b");
    const expected = [`The lock "a" was lost (revoked).`, `The lock "b", "c\\n" was lost (revoked).`];
    assert.deepEqual(store.warnings, expected);
    await Promise.allSettled([forced.release(), simulated.release()]);
    assert.deepEqual(store.warnings, expected);
});

storeTest("a wait that dlock's end cuts off is no loss", async (store) => {
    const dlock = store.script(`${sayHello()}; read -r request`);
    await assert.rejects(store.warnedClient(dlock).acquire("a"), { name: "DlockError" });
    assert.deepEqual(store.warnings, []);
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
        await locks.lead("a", (term) => term.check());
        await locks.rerun("b", { slot: "v1" }, () => {});
        await locks.history("b");
    } finally {
        await locks.close();
    }
    const methods = warnings.map((message) => /Override (\w+)/.exec(message)[1]);
    assert.deepEqual(methods, ["once", "lead", "rerun", "history"]);
    assert.equal((await store.client().status("a")).lastRun.slot, "v2");
});
