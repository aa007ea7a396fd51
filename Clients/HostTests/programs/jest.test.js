// A user's test in a CommonJS project. Jest loads the package with its own `require`, in a context of its own.

const { spawn } = require("node:child_process");
const { once } = require("node:events");
const process = require("node:process");
const { Locks } = require("swift-distributed-locks");

const name = process.env.LOCK_NAME;
// Longer than any wait of the test that starts Jest.
const limitMs = 900_000;

async function body(lease) {
    const [code] = await once(spawn("flock", ["-n", name, "sleep", "0.05"]), "exit");
    lease.check();
    return code === 0 ? "alone" : "overlap";
}

test("two calls take turns", async () => {
    const locks = new Locks();
    const takeTurn = () => locks.withLock(name, { ttlMs: limitMs }, body);
    const results = await Promise.all([takeTurn(), takeTurn()]);
    for (const result of results) process.stdout.write(`result: ${result}\n`);
    expect(results).toEqual(["alone", "alone"]);
}, limitMs);
