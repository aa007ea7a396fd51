// @ts-check
// A web server with a daily job. Start any number of replicas: one of them sends each day's report.
//
//   deno run --allow-run=dlock --allow-net=127.0.0.1 Examples/deno/replica.js redis://localhost 8001
//
// GET / shows the last run. TERM or Ctrl-C lets a running report and open requests finish.

import { setTimeout as sleep } from "node:timers/promises";
import { Locks } from "swift-distributed-locks";

/** @import { PeriodRun } from "swift-distributed-locks" */

const zone = "Europe/Berlin";
const [url, port] = Deno.args;
const locks = new Locks(url);
const shutdown = new AbortController();

/** The store's clock decides the day, so this uses `periodStart`, not `new Date()`. @param {PeriodRun} run */
async function sendReport({ periodStart, signal }) {
    const day = periodStart.toLocaleDateString("sv-SE", { timeZone: zone });
    console.log(`Sending the report of ${day}`);
    await sleep(1000, undefined, { signal });
    signal.throwIfAborted();
    console.log(`Sent the report of ${day}`);
}

/** Asks each minute, so a day gets its report even if all replicas were down at midnight. */
async function reportDaily() {
    const { signal } = shutdown;
    while (!signal.aborted) {
        try {
            const result = await locks.once("report", { each: "day", zone, signal }, sendReport);
            if (!result.ran) console.debug(`Skipped the report: ${result.reason}`);
        } catch (error) {
            // Neither a failed report nor an outage of the store should stop the web server.
            if (error !== signal.reason) console.error("The report failed:", error);
        }
        await sleep(60_000, undefined, { signal }).catch(() => {});
    }
}

async function showLastRun() {
    const { lastRun } = await locks.status("report");
    return Response.json(lastRun ?? null);
}

// A wrong URL or password stops the replica now, not at its first job.
await locks.connect();
const server = Deno.serve({ hostname: "127.0.0.1", port: Number(port) }, showLastRun);

function stop() {
    shutdown.abort();
    server.shutdown();
}
Deno.addSignalListener("SIGTERM", stop);
Deno.addSignalListener("SIGINT", stop);

await Promise.all([reportDaily(), server.finished]);
await locks.close();
