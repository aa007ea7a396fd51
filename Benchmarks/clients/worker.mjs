// SPDX-License-Identifier: Apache-2.0
// One process of Node or Deno under measurement. Each task takes and releases a name of its own. It prints the median
// time of a cycle and the rate, as JSON.
//
//   worker.mjs client|pipe URL DLOCK TASKS WARM_UP_SECONDS SECONDS

import process from "node:process";
import { Locks } from "../../Clients/JavaScript/mod.js";
import { barePipe } from "./pipe.mjs";

const [kind, url, dlock, tasks, warmUp, seconds] = process.argv.slice(2);

function client() {
  const locks = new Locks(url, { dlock });
  return {
    cycle: (/** @type {string} */ name) => locks.withLock(name, () => {}),
    close: () => locks.close(),
  };
}

const subject = kind === "pipe" ? barePipe(url, dlock) : client();

/** @param {string} name @param {number} end @param {number[]} times */
async function repeat(name, end, times) {
  while (performance.now() < end) {
    const start = performance.now();
    await subject.cycle(name);
    times.push(performance.now() - start);
  }
}

/** @param {number} duration In seconds. */
async function measure(duration) {
  /** @type {number[]} */
  const times = [];
  const start = performance.now();
  const end = start + duration * 1000;
  const names = Array.from({ length: Number(tasks) }, (_, task) => `bench-${task}`);
  await Promise.all(names.map((name) => repeat(name, end, times)));
  const elapsed = (performance.now() - start) / 1000;
  times.sort((a, b) => a - b);
  const median = times[Math.floor(times.length / 2)];
  return { p50_us: median * 1000, ops_per_second: times.length / elapsed };
}

await measure(Number(warmUp));
const result = await measure(Number(seconds));
await subject.close();
console.log(JSON.stringify(result));
