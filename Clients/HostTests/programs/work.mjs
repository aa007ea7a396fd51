// An application with locks. Its entry point decides how the package is loaded.

import { spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";

// Longer than any wait of a test, so that an expiry cannot pass for a release.
const ttlMs = 900_000;

async function runReferee(name) {
    const args = ["-n", name, "sleep", "0.05"];
    // In Deno, node:child_process would need a permission for the environment.
    if ("Deno" in globalThis) return (await new Deno.Command("flock", { args }).output()).code;
    const [code] = await once(spawn("flock", args), "exit");
    return code;
}

function takeTurn(locks, name) {
    return locks.withLock(name, { ttlMs }, async (lease) => {
        const code = await runReferee(name);
        lease.check();
        return code === 0 ? "alone" : "overlap";
    });
}

/** Never yields to the event loop, so only `check()` can see the loss. */
function blockUntilLost(name, lease) {
    console.log(`holding ${name} in ${process.pid}`);
    const sleeper = new Int32Array(new SharedArrayBuffer(4));
    const deadline = performance.now() + ttlMs;
    while (performance.now() < deadline) {
        lease.check();
        Atomics.wait(sleeper, 0, 0, 10);
    }
    return "kept";
}

async function holdUntilLost(locks, name) {
    try {
        return await locks.withLock(name, { ttlMs }, (lease) => blockUntilLost(name, lease));
    } catch (error) {
        if (error.kind === "lost") return "lost";
        throw error;
    }
}

/** Calls a function several times at once, and prints the results. The arguments are FUNCTION NAME COUNT. */
export async function run(locks) {
    const [action, name, count] = process.argv.slice(2);
    const call = { takeTurn, holdUntilLost }[action];
    const calls = Array.from({ length: Number(count) }, () => call(locks, name));
    for (const result of await Promise.all(calls)) console.log(`result: ${result}`);
}
