// Exits with a lease. The arguments are DLOCK NAME ENDING [VARIANT].

import { spawn } from "node:child_process";
import { promises as files, writeSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { Locks } from "swift-distributed-locks";

const [dlock, name, ending, variant] = process.argv.slice(2);
if (variant === "thread") new Worker(new URL("data:text/javascript,setInterval(() => {}, 1000)"), { env: {} });

const locks = new Locks(undefined, { dlock });
const lease = await locks.acquire(name, { ttlMs: 900_000 });
lease.signal.addEventListener("abort", () => writeSync(1, "aborted\n"));

function cleanUp() {
    lease.check();
    writeSync(1, "cleaned up under the lock\n");
}
if (ending !== "Deno.exit") process.on("exit", cleanUp);
if ("Deno" in globalThis) addEventListener("unload", cleanUp);

// The client notices these listeners at its next request, and at its timer, which is due within a second.
if (variant === "timer") await sleep(1100);
else if (variant !== "unnoticed") await locks.connect();

if (variant === "file") files.writeFile("copy", "text");
if (variant === "child") spawn("sleep", ["600"], { stdio: "ignore" });
if (variant === "emit") process.emit = process.emit.bind(process); // As signal-exit does.

if (ending === "checked exit") {
    // Node calls this after all listeners, so the check fails if one of them has released.
    const { reallyExit } = process;
    process.reallyExit = (code) => {
        lease.check();
        writeSync(1, "still held\n");
        reallyExit(code);
    };
    process.exit(0);
}
if (ending === "process.exit") process.exit(0);
if (ending === "Deno.exit") Deno.exit(0);
