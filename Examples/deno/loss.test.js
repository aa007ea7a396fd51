// @ts-check
// A unit test in which the code under test loses its lock. It needs dlock, but no server:
//
//   deno test --config Examples/deno/deno.json --allow-run=dlock Examples/deno/loss.test.js

import assert from "node:assert/strict";
import { isolated, LockLostError, Locks } from "swift-distributed-locks";

const locks = new Locks();

/** The code under test. @param {string[]} rows @param {(row: string) => Promise<void>} write */
function importRows(rows, write) {
    return locks.withLock("import", async ({ check }) => {
        for (const row of rows) {
            check();
            await write(row);
        }
    });
}

Deno.test("the import stops when it loses its lock", async () => {
    await using store = await isolated(locks);
    /** @type {string[]} */
    const written = [];
    const work = importRows(["first", "second"], async (row) => {
        written.push(row);
        if (row === "first") await store.lose("import");
    });
    await assert.rejects(work, LockLostError);
    assert.deepEqual(written, ["first"]);
});
