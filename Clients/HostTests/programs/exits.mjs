// Exits under a lock. The arguments are NAME FORM ENDING.

import { writeSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import process from "node:process";
import { Locks } from "swift-distributed-locks";

const [name, form, ending] = process.argv.slice(2);
let held;

function report(step) {
    held.check();
    writeSync(1, `${step} under the lock\n`);
}

process.on("exit", () => report("exit"));
if ("Deno" in globalThis) {
    addEventListener("unload", () => report("unload"));
} else {
    // Node calls this after all listeners, and then lets a running file operation finish.
    const { reallyExit } = process;
    process.reallyExit = (code) => {
        report("last step");
        reallyExit(code);
    };
}

function exitUnder(lease) {
    held = lease;
    lease.signal.addEventListener("abort", () => writeSync(1, "aborted\n"));
    if (ending === "at once") process.exit(0);

    process.stdin.once("data", () => process.exit(0));
    // More than a FIFO takes, and little enough that Node 26 does not list the write as an active resource.
    return writeFile(`${name}.fifo`, new Uint8Array(2 ** 18));
}

// Longer than any wait of a test, so that the lease cannot expire.
const options = { ttlMs: 900_000 };
const locks = new Locks();
if (form === "withLock") await locks.withLock(name, options, exitUnder);
else await exitUnder(await locks.acquire(name, options));
