// @ts-check
// The classic program: acquire a lock, do something, release the lock. Only the URL depends on the store.
// Start it in several terminals, and the copies take turns:
//
//   deno run --allow-run=dlock Examples/deno/classic.js redis://localhost
//   deno run --allow-run=dlock Examples/deno/classic.js zookeeper://localhost/locks
//
// deno.json maps the import to this repository. Where the package is installed, this file runs alone, also in Node.

import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Locks } from "swift-distributed-locks";

/** @import { Lease } from "swift-distributed-locks" */

const locks = new Locks(process.argv[2]);

/** Waits in the queue: no loop of retries is needed. @param {string} name */
async function acquireLock(name) {
    const lease = await locks.acquire(name);
    console.log(`Acquired ${name} with token ${lease.token}`);
    return lease;
}

/** Throws if the lock was lost meanwhile. @param {Lease} lease */
async function releaseLock(lease) {
    await lease.release();
    console.log("Released the lock");
}

/** The signal stops the work if the lock is lost. @param {Lease} lease */
async function doSomething({ signal }) {
    console.log("Doing something");
    await sleep(1000, undefined, { signal });
}

const lease = await acquireLock("my-lock");
try {
    await doSomething(lease);
} finally {
    await releaseLock(lease);
}
