// Uses of the declarations that must compile. scripts/lint checks this file, and nothing runs it.

import type { LastRun, OnceResult } from "../mod.js";

export function readWithoutNarrowing(result: OnceResult<number>) {
    result.reason satisfies "already_done" | "busy" | undefined;
    if (result.reason === "already_done") result.lastRun satisfies LastRun;
}

export function destructure({ ran, value, lastRun }: OnceResult<number>) {
    lastRun satisfies LastRun | undefined;
    if (ran) value satisfies number;
    else value satisfies undefined;
}
