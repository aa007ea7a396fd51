// Holds a lock until a line is typed. It needs no permission of its own.

import { Locks } from "swift-distributed-locks";

await new Locks().withLock(Deno.args[0], { ttlMs: 900_000 }, async (lease) => {
    console.log("inside");
    await Deno.stdin.read(new Uint8Array(1));
    lease.check();
});
console.log("released");
