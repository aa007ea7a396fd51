// @ts-nocheck: tests pass wrong types on purpose.
// A leader that never looks at its term cannot lead beside another.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { DLOCK, IS_DENO, MODULE, storeTest, until } from "./support.js";

storeTest("a leader that returns at once without a look is refused, and no restart catches that", async (store) => {
    const locks = store.client();
    // If the machine stalls in one term, the next one is refused.
    const leading = locks.lead("boss", { restart: "always" }, ({ token }) => Promise.resolve(token));
    await assert.rejects(leading, { name: "InvalidRequestError", lockName: "boss", message: /at once.*withLock/ });
    assert.equal((await locks.status("boss")).held, false);
});

storeTest("a leader may return after a look, a while, its release or its stop", async (store) => {
    const locks = store.client();
    const shutdown = new AbortController();
    const bodies = [
        (term) => term.check(),
        (term) => term.signal.throwIfAborted(),
        () => pause(300),
        (term) => term.release(),
        () => shutdown.abort(),
    ];
    for (const body of bodies) assert.equal(await locks.lead("boss", { signal: shutdown.signal }, body), undefined);
});

storeTest("only a leader that still runs after a real loss, and has never looked, ends its process", async (store) => {
    const dlock = store.script(`"${DLOCK}" "$@"; echo "$1" >>"$0.ended"`);
    // All others have their loss or stop first, so their time is up before that of the last.
    const source = `
        const { isolated, simulateLoss } = await import("${MODULE}");
        console.error = console.log;
        console.warn = () => {};
        const forever = new Promise(() => {});
        const begin = (client, name, body, options) => new Promise((hasBegun) => {
            client.lead(name, options, (term) => {
                hasBegun(term);
                return body(term);
            });
        });
        async function revoke(name) {
            const warning = new Promise((resolve) => console.warn = resolve);
            const args = ["release", "--store", "${store.url}", "--force", name];
            if ("Deno" in globalThis) new Deno.Command("${dlock}", { args }).outputSync();
            else (await import("node:child_process")).spawnSync("${dlock}", args);
            await warning;
        }

        await begin(locks, "has signal", ({ signal }) => forever);
        await revoke("has signal");
        await begin(locks, "has check", ({ check }) => forever);
        await revoke("has check");
        const late = await begin(locks, "looks late", () => forever);
        await revoke("looks late");
        late.signal;
        let endTerm;
        await begin(locks, "ends", () => new Promise((resolve) => endTerm = resolve));
        await revoke("ends");
        endTerm();
        const shutdown = new AbortController();
        await begin(locks, "stopped", () => forever, { signal: shutdown.signal });
        shutdown.abort();
        await begin(locks, "simulated", () => forever);
        simulateLoss(locks, "simulated");
        const tested = new Locks("${store.url}", { dlock: "${dlock}" });
        const kit = await isolated(tested);
        await begin(tested, "in the kit", () => forever);
        await kit.lose("in the kit");

        await begin(locks, "blind", ({ token }) => forever);
        await revoke("blind");`;
    const message = /ended with 80: swift-distributed-locks: The leader of "blind" still runs 5 s after its loss.*\n$/;
    await assert.rejects(store.program(source, dlock, { flags: IS_DENO ? ["--allow-read"] : [] }), { message });
    // The folder cannot be removed while dlock still releases.
    await until(() => readFileSync(`${dlock}.ended`, "utf8").match(/serve/g)?.length === 2);
});
