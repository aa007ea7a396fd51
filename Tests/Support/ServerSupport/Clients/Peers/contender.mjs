// What contender.py does, with the JavaScript client: contender.mjs DLOCK NAME SECONDS LOGFILE LABEL

import { appendFileSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { InvalidRequestError, LockError, Locks } from "../../../../../Clients/JavaScript/mod.js";

const [dlock, name, seconds, logFile, label] = process.argv.slice(2);
const STEP_MS = 5;
// Some holds need a renewal, and some outlast the lease of a stopped dlock.
const HOLD_SECONDS = [...Array(8).fill(0.01), 1, 3];

/** Reads CLOCK_MONOTONIC, in nanoseconds. Deno's `hrtime` counts from the start of its process. */
function sharedClock() {
  if (!globalThis.Deno) return process.hrtime.bigint;
  const library = Deno.dlopen("libc.so.6", { clock_gettime: { parameters: ["i32", "buffer"], result: "i32" } });
  const CLOCK_MONOTONIC = 1;
  const time = new BigInt64Array(2);
  return () => {
    library.symbols.clock_gettime(CLOCK_MONOTONIC, time);
    return time[0] * 1_000_000_000n + time[1];
  };
}

const now = sharedClock();

function blockEventLoop(milliseconds) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
}

/** Returns the line for the log, which is empty without a hold. */
async function takeTurn(locks) {
  const asked = now();
  const duration = HOLD_SECONDS[Math.floor(Math.random() * HOLD_SECONDS.length)];
  const blocks = Math.random() < 0.5;
  let line = "";
  try {
    await locks.withLock(name, { ttlMs: 2000, timeoutMs: 30_000 }, async ({ check, token }) => {
      const start = now();
      for (let time = start; time - start < duration * 1e9; time = now()) {
        check();
        line = `${start} ${time} ${label} ${process.pid} ${asked} ${token}\n`;
        if (blocks) blockEventLoop(STEP_MS);
        else await sleep(STEP_MS);
      }
    });
  } catch (error) {
    if (!(error instanceof LockError) || error instanceof InvalidRequestError) throw error;
    console.error(error.message);
  }
  return line;
}

const locks = new Locks(undefined, { dlock });
const began = now();
let hasHeld = false;
while (now() - began < seconds * 1e9 || !hasHeld) {
  const line = await takeTurn(locks);
  if (line) {
    appendFileSync(logFile, line);
    hasHeld = true;
  }
  await sleep(Math.random() * 500);
}
await locks.close();
