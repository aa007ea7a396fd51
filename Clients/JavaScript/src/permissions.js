// What Deno allows without a prompt. Node never prompts, so there the answer is always yes.

import { IS_DENO } from "./runtime.js";

/** @param {string} path */
export function mayRead(path) {
    return !IS_DENO || Deno.permissions.querySync({ name: "read", path }).state === "granted";
}

/** @param {string} command */
export function mayRun(command) {
    return !IS_DENO || Deno.permissions.querySync({ name: "run", command }).state === "granted";
}
