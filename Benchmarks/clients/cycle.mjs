// SPDX-License-Identifier: Apache-2.0
// Prints the median time of a free lock in µs, under Node or Deno: cycle.mjs URL DLOCK WARM_UP_SECONDS SECONDS

import process from "node:process";
import { Locks } from "../../Clients/JavaScript/mod.js";

const [url, dlock, warmUp, seconds] = process.argv.slice(2);
const locks = new Locks(url, { dlock });

async function timeCycles(duration) {
  const times = [];
  const end = performance.now() + duration * 1000;
  while (performance.now() < end) {
    const start = performance.now();
    await locks.withLock("bench", () => {});
    times.push(performance.now() - start);
  }
  return times;
}

await timeCycles(Number(warmUp));
const times = await timeCycles(Number(seconds));
await locks.close();

times.sort((a, b) => a - b);
const median = times[Math.floor(times.length / 2)];
console.log(JSON.stringify(median * 1000));
