// @ts-nocheck: tests pass wrong types on purpose.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import process from "node:process";
import { Worker } from "node:worker_threads";
import { blockUntil, DLOCK, IS_DENO, isGone, MODULE, run, storeTest, until } from "./support.js";

const LOSS = { name: "LockLostError", reason: "dlock_ended" };

/** Returns a lease, and a function that makes the thread of its client run the code `fault`. */
async function acquireWithFault(locks, fault) {
    const { unref } = Worker.prototype;
    const { encodeURIComponent: encode } = globalThis;
    const listener = `parentPort.on("message", (text) => text && setTimeout(() => { ${fault} }));`;
    let thread;
    Worker.prototype.unref = function () {
        thread = this;
        unref.call(this);
    };
    globalThis.encodeURIComponent = (source) => encode(source + listener);
    const lease = locks.acquire("a");
    Worker.prototype.unref = unref;
    globalThis.encodeURIComponent = encode;
    return { lease: await lease, trigger: () => thread.postMessage("now") };
}

storeTest("the program's preloads run once", async (store) => {
    const preload = store.file("preload.cjs", `require("node:fs").writeSync(1, "preload\\n");`);
    const flags = IS_DENO ? ["--allow-read", "--preload", preload] : [];
    const env = IS_DENO ? {} : { NODE_OPTIONS: `--require ${preload}` };
    assert.equal(await store.program(`await locks.withLock("a", () => {});`, DLOCK, { flags, env }), "preload\n");
});

/** The variables that dlock gets from a worker. `options` and `preamble` are code. The process has both as "outer". */
async function variablesFromWorker(store, { options = "{}", preamble = "", flags = [] }) {
    const dlock = store.script(`echo "$DLOCK_STORE,$PGHOST" >"$0.env"; exec "${DLOCK}" "$@" --store "${store.url}"`);
    const worker = `
        import { Locks } from "${MODULE}";
        ${preamble}
        const locks = new Locks(undefined, { dlock: "${dlock}" });
        await locks.withLock("a", () => {});
        await locks.close();`;
    const source = `
        const { Worker } = await import("node:worker_threads");
        new Worker("${store.file("worker.mjs", worker)}", ${options});`;
    const env = { DLOCK_STORE: "outer", PGHOST: "outer" };
    await store.program(source, dlock, { env, flags: IS_DENO ? ["--no-prompt", "--allow-read", ...flags] : [] });
    return readFileSync(`${dlock}.env`, "utf8").trim();
}

storeTest("dlock gets the environment of a worker's option, and nothing else", async (store) => {
    const withEnv = (env) => variablesFromWorker(store, { options: JSON.stringify({ env }) });
    assert.equal(await withEnv({ PATH: process.env.PATH, DLOCK_STORE: "inner" }), "inner,");
    assert.equal(await withEnv({ PATH: process.env.PATH, PGHOST: "inner" }), ",inner");
});

storeTest("dlock gets what a worker assigns to its environment, and inherits the rest", async (store) => {
    const preamble = `process.env.DLOCK_STORE = "inner";`;
    for (const flag of ["--allow-env", "--allow-env=DLOCK_STORE"]) {
        assert.equal(await variablesFromWorker(store, { preamble, flags: [flag] }), "inner,outer");
    }
    assert.equal(await variablesFromWorker(store, {}), "outer,outer");
});

if (IS_DENO) {
    storeTest("a blocked owner sees that the thread is dead, and waits fail", async (store) => {
        const locks = store.client();
        const { lease, trigger } = await acquireWithFault(locks, "process.exit();");
        const wait = assert.rejects(locks.acquire("a"), { name: "DlockError" });
        trigger();
        assert.throws(() => blockUntil(lease.check), LOSS);
        await wait;
        await assert.rejects(lease.release(), LOSS);
        await locks.withLock("a", () => {});
    });

    storeTest("an error in the thread is a loss, and keeps the lock until the release", async (store) => {
        const locks = store.client();
        const { lease, trigger } = await acquireWithFault(locks, `throw new Error("fault");`);
        trigger();
        assert.throws(() => blockUntil(lease.check), LOSS);
        assert.equal(await locks.tryAcquire("a"), null);
        await assert.rejects(lease.release(), LOSS);
        await locks.withLock("a", () => {});
    });

    storeTest("tests that share their Locks pass the leak sanitizers", async (store) => {
        const source = `
            import { Locks } from "${MODULE}";
            const locks = new Locks("${store.url}", { dlock: "${DLOCK}" });
            const strict = { sanitizeOps: true, sanitizeResources: true };
            Deno.test("first", strict, () => locks.withLock("a", () => {}));
            Deno.test("second", strict, () => locks.withLock("a", () => {}));
            Deno.test("last", strict, () => locks.close());`;
        const args = ["test", "--no-config", "--no-check", `--allow-run=${DLOCK}`, store.file("a.test.mjs", source)];
        assert.match(await run(process.execPath, args), /3 passed/);
    });
} else {
    storeTest("a worker thread that ends without close() leaves no zombie", async (store) => {
        const dlock = store.script(`echo $$ >"$0.pid"; exec "${DLOCK}" "$@"`);
        const source = `
            import { Locks } from "${MODULE}";
            await new Locks("${store.url}", { dlock: "${dlock}" }).withLock("a", () => {});`;
        await once(new Worker(store.file("worker.mjs", source)), "exit");
        assert.ok(isGone(Number(readFileSync(`${dlock}.pid`, "utf8"))));
    });
}

if (!IS_DENO && process.platform === "linux") {
    storeTest("a worker warns of the zombies that terminated workers have left", async (store) => {
        const dlock = store.script(`echo $$ >"$0.pid"; exec "${DLOCK}" "$@"`);
        const source = `
            import { parentPort } from "node:worker_threads";
            import { Locks } from "${MODULE}";
            const warnings = [];
            const onWarning = (message) => warnings.push(message);
            await new Locks("${store.url}", { dlock: "${dlock}", onWarning }).withLock("a", () => {});
            parentPort.postMessage(warnings);
            parentPort.on("message", () => {});`;
        const path = store.file("worker.mjs", source);

        async function leaveZombie() {
            const worker = new Worker(path);
            const [warnings] = await once(worker, "message");
            await worker.terminate();
            const pid = Number(readFileSync(`${dlock}.pid`, "utf8"));
            await until(() => readFileSync(`/proc/${pid}/stat`, "utf8").includes(") Z "));
            return warnings;
        }

        for (let round = 0; round < 5; round++) assert.deepEqual(await leaveZombie(), []);
        const warnings = await leaveZombie();
        assert.equal(warnings.length, 1);
        assert.match(warnings[0], /zombies.*locks\.close\(\)/);
    });
}
