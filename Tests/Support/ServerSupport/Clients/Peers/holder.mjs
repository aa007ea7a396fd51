// Holds a lock with the JavaScript client, and obeys one order a line: holder.mjs DLOCK NAME TTL
//
// ClientHolder.swift lists the orders and the answers. The store is that of DLOCK_STORE.

import { Buffer } from "node:buffer";
import { execFileSync, spawn } from "node:child_process";
import { read, readSync, writeSync } from "node:fs";
import { constants } from "node:os";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { LockLostError, Locks } from "../../../../../Clients/JavaScript/mod.js";

function say(line) {
  writeSync(1, `${line}\n`);
}

/** Node makes the input non-blocking when `node:process` is imported, so reads have to poll. */
const POLL_MS = 20;

/** Empty at the end of the input. */
async function readCharacter() {
  const byte = Buffer.alloc(1);
  while (true) {
    try {
      const { bytesRead } = await promisify(read)(0, byte, 0, 1, null);
      return byte.toString("ascii", 0, bytesRead);
    } catch (error) {
      if (error.code !== "EAGAIN") throw error;
      await sleep(POLL_MS);
    }
  }
}

/** Blocks the event loop until a byte arrives. */
function block() {
  say("blocked");
  while (true) {
    try {
      readSync(0, Buffer.alloc(1), 0, 1, null);
      return;
    } catch (error) {
      if (error.code !== "EAGAIN") throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
    }
  }
}

/** Leaves later orders in the pipe. */
async function readOrder() {
  let line = "";
  while (true) {
    const character = await readCharacter();
    if (character === "\n" || character === "") return line || "leave";
    line += character;
  }
}

function describeLoss(error) {
  if (!(error instanceof LockLostError)) throw error;
  return `lost ${error.reason}`;
}

function check(lease) {
  try {
    lease.check();
    say("checked valid");
  } catch (error) {
    say(`checked ${describeLoss(error)}`);
  }
}

function obey(order, lease) {
  const [verb, program, ...words] = order.split(" ");
  if (verb === "check") {
    check(lease);
  } else if (verb === "block") {
    block();
    check(lease);
  } else if (verb === "fork") {
    const child = spawn("cat", [], { stdio: "inherit" });
    say(`forked ${child.pid}`);
  } else if (verb === "run") {
    execFileSync(program, [...words, String(lease.token)]);
  } else {
    throw new Error(`unknown order: ${order}`);
  }
}

async function work(lease) {
  lease.signal.addEventListener("abort", () => say("interrupted"));
  say(`held ${lease.token}`);
  while (true) {
    const order = await readOrder();
    if (order === "leave") return;
    obey(order, lease);
  }
}

const [dlock, name, ttl] = process.argv.slice(2);
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.on(signal, () => say(`signal ${constants.signals[signal]}`));
}
const locks = new Locks(undefined, { dlock });
try {
  await locks.withLock(name, { ttlMs: ttl * 1000 }, work);
  say("left released");
} catch (error) {
  say(`left ${describeLoss(error)}`);
}
await readOrder();
