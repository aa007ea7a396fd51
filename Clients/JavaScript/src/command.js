// Builds the command line of `dlock serve` (the child process that holds the locks), and makes the errors for a start
// that fails. The store's URL may have a password, so it goes into the environment, and never into an argument.
//
// `process` is the global: in Node, importing it makes the program's standard input non-blocking.

import { basename } from "node:path";
import { DlockError, errorOf } from "./errors.js";
import { findDlock, ON_PATH } from "./find-dlock.js";
import { VERSION } from "./protocol.js";
import { CLIENT_VERSION } from "./version.js";

/** @import { Command } from "./child.d.ts" */

const INSTALL = `Install dlock ${CLIENT_VERSION} or later, from swift-distributed-locks, on PATH, ` +
    "or set the option `dlock`.";
/** EX_USAGE: the exit code of a dlock that does not know `serve` or its arguments. */
const USAGE_EXIT_CODE = 64;
/** Other text stays as it is, so that dlock can refuse it: `db1:6379/0` or `~/locks` must not become a folder. */
const RELATIVE_FOLDER = /^\.\.?\/|^[\p{L}\p{N}_.-]+\/([\p{L}\p{N}_.-]+\/)*[\p{L}\p{N}_.-]*$/u;

/** @param {string | undefined} url @param {{program?: string, sendsWarnings: boolean}} options @returns {Command} */
export function serveCommand(url, { program = findDlock(), sendsWarnings }) {
    const args = ["serve", `--owner=${process.pid}`];
    // The script's name labels the locks in their status. With `node -e`, argv[1] is an argument of the program
    // instead, and may be the URL.
    const script = process.argv[1] ?? "";
    if (script.startsWith("/") && basename(script)) args.push(`--label=${basename(script)}`);
    /** @type {Record<string, string>} */
    const env = {};
    // After a chdir, a relative folder must still name the same store.
    if (url !== undefined) env.DLOCK_STORE = RELATIVE_FOLDER.test(url) ? `${process.cwd()}/${url}` : url;
    if (sendsWarnings) env.DLOCK_SERVE_WARNINGS = "1";
    return { program, args, env };
}

/** The same dlock on an empty store in its memory. @param {Command} command @returns {Command} */
export function simulating(command) {
    return { ...command, args: [...command.args, "--simulate"], isSimulated: true };
}

/** @param {Command} command @param {unknown} cause */
export function cannotStart(command, cause) {
    const { code, name, message } = Object(cause);
    const problem = `Cannot start ${command.program} (${message}).`;
    const advice = adviceFor(code ?? name, command);
    return new DlockError(advice ? `${problem} ${advice}` : problem, { cause });
}

/** @param {string} failure Node's code, or the name of Deno's error. @param {Command} command */
function adviceFor(failure, { program }) {
    switch (failure) {
        case "ENOENT":
        case "NotFound":
            return INSTALL;
        case "EACCES":
        case "PermissionDenied":
            return "It must be a file that this user may execute. If an archive has dropped that right, run chmod +x.";
        case "NotCapable":
            return `Run Deno with --allow-run=${program}. The program must exist when Deno starts.`;
        case "ERR_ACCESS_DENIED":
            return "Run Node with --allow-child-process.";
        default:
            return undefined;
    }
}

/** The error for dlock's refusal to start. @param {Command} command @param {import("./protocol.js").Refusal} event */
export function refusal({ env }, event) {
    const isCallersURL = "DLOCK_STORE" in env && event.url_problem !== undefined;
    if (!isCallersURL) return errorOf(event);
    return errorOf({ ...event, message: `${event.url_problem} (from the URL given to new Locks)` });
}

/** @param {Command} command @param {number | string} status */
export function earlyExit({ program }, status) {
    if (status === USAGE_EXIT_CODE) return new DlockError(`${program} is too old. ${INSTALL}`);
    return new DlockError(`${program} ended with status ${status} while it started. See its standard error.`);
}

/** @param {Command} command @param {string} version */
export function tooOld({ program }, version) {
    // A search of PATH would need more permissions.
    const subject = program === ON_PATH ? "The dlock on PATH" : program;
    const versions = `it has version ${version}, and this client has ${CLIENT_VERSION}`;
    return new DlockError(`${subject} is too old: ${versions}. ${INSTALL}`);
}

/** @param {Command} command */
export function wrongProtocol({ program }) {
    return new DlockError(`${program} does not speak version ${VERSION} of the protocol of dlock serve. ${INSTALL}`);
}
