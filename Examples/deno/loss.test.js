// @ts-check
// A unit test in which the code under test loses its lock. It needs dlock, but no server:
//
//   deno test --config Examples/deno/deno.json --allow-run=dlock --allow-write Examples/deno/loss.test.js

import assert from "node:assert/strict";
import { LockLostError, Locks, simulateLoss } from "swift-distributed-locks";

/** The code under test. @param {Locks} locks @param {string[]} rows @param {(row: string) => void} write */
function importRows(locks, rows, write) {
    return locks.withLock("import", ({ check }) => {
        for (const row of rows) {
            check();
            write(row);
        }
    });
}

Deno.test("the import stops when it loses its lock", async () => {
    const folder = await Deno.makeTempDir();
    const locks = new Locks(folder);
    try {
        /** @type {string[]} */
        const written = [];
        const work = importRows(locks, ["first", "second"], (row) => {
            written.push(row);
            simulateLoss(locks, "import");
        });
        await assert.rejects(work, LockLostError);
        assert.deepEqual(written, ["first"]);
    } finally {
        await locks.close();
        await Deno.remove(folder, { recursive: true });
    }
});
