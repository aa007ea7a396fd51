// How to start dlock, and what to say if that fails.
// `process` is the global: in Node, importing it makes the program's standard input non-blocking.

import { existsSync } from "node:fs";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { DlockError } from "./errors.js";
import { VERSION } from "./protocol.js";

const INSTALL = "Install dlock 0.5.0 or later, from swift-distributed-locks, on PATH, or set the option `dlock`.";
const USAGE_EXIT_CODE = 64;

/** Deno would ask the user about a file that is usually not there. @param {string} path */
function mayRead(path) {
    if (!("Deno" in globalThis)) return true;
    return Deno.permissions.querySync({ name: "read", path }).state === "granted";
}

function findDlock() {
    try {
        const bundled = fileURLToPath(new URL("../bin/dlock", import.meta.url));
        if (mayRead(bundled) && existsSync(bundled)) return bundled;
    } catch {
        // The package is not on disk, or Node's permissions hide it.
    }
    return "dlock";
}

/** @param {string | undefined} url @returns {import("./spawn.js").Command} */
export function serveCommand(url, program = findDlock()) {
    const args = ["serve", `--owner=${process.pid}`];
    // With `node -e`, this is an argument of the program, and may be the URL.
    const script = process.argv[1] ?? "";
    if (script.startsWith("/") && basename(script)) args.push(`--label=${basename(script)}`);
    // After a chdir, a relative folder must still name the same store.
    const isRelative = url !== undefined && !url.startsWith("/") && !url.includes("://");
    const cwd = isRelative ? process.cwd() : undefined;
    return { program, args, cwd, env: url === undefined ? {} : { DLOCK_STORE: url } };
}

/** @param {string} program @param {string} cause */
export function cannotStart(program, cause) {
    return new DlockError(`Cannot start ${program} (${cause}). ${INSTALL}`);
}

/** @param {string} program @param {number | string} status */
export function earlyExit(program, status) {
    if (status === USAGE_EXIT_CODE) return new DlockError(`${program} is too old. ${INSTALL}`);
    return new DlockError(`${program} ended with status ${status} while it started. See its standard error.`);
}

/** @param {string} program */
export function wrongProtocol(program) {
    return new DlockError(`${program} does not speak version ${VERSION} of the protocol of dlock serve. ${INSTALL}`);
}
