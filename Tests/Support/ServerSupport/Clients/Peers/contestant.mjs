// What contestant.py does, with the JavaScript client: contestant.mjs once|job|lead NAME FOLDER LABEL PERIOD_MS TTL_MS

import { appendFileSync, existsSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { InvalidRequestError, LockError, Locks } from "../../../../../Clients/JavaScript/mod.js";

const [role, name, folder, label] = process.argv.slice(2);
const [perMs, ttlMs] = process.argv.slice(6).map(Number);
const STEP_MS = 200;
const locks = new Locks(undefined, { dlock: process.env.DLOCK });

/** @param {string} line */
function record(line) {
  appendFileSync(`${folder}/log`, `${line}\n`);
}

async function attempt() {
  await locks.once(name, { perMs, ttlMs }, async ({ periodStart, periodEnd }) => {
    record(`ran ${label} ${periodStart?.getTime()} ${periodEnd?.getTime()}`);
    while (existsSync(`${folder}/hang`)) {
      record(`hangs ${label}`);
      await sleep(STEP_MS);
    }
  });
}

async function keepAttempting() {
  while (true) {
    try {
      await attempt();
    } catch (error) {
      if (!(error instanceof LockError) || error instanceof InvalidRequestError) throw error;
      console.error(error.message);
    }
    await sleep(STEP_MS);
  }
}

async function lead() {
  await locks.lead(name, { ttlMs, label }, async ({ check, token }) => {
    while (true) {
      record(`leads ${label} ${token}`);
      await sleep(STEP_MS);
      check();
    }
  });
}

console.log("ready");
if (role === "once") await attempt();
else if (role === "job") await keepAttempting();
else await lead();
await locks.close();
