// Chooses the dlock program, if the option `dlock` names none.
//
// Bundlers read this file too. webpack fails on a `new URL` with a literal path and `import.meta.url`, and warns of a
// direct call of `import.meta.resolve`. esbuild warns of `import.meta` in CommonJS, except in a `try` block.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import modules from "node:module";
import { dirname, isAbsolute, join } from "node:path";
import { fileURLToPath } from "node:url";
import { denoEnvironment } from "./environment.js";
import { mayRead, mayRun } from "./permissions.js";
import { IS_DENO } from "./runtime.js";
import { CLIENT_VERSION, isOlder } from "./version.js";

/** The build of mod.cjs replaces this expression. No such global exists. */
const IS_MOD_CJS = /** @type {{isLocksModCjs?: true}} */ (globalThis).isLocksModCjs === true;
export const ON_PATH = "dlock";
const PACKAGED = `swift-distributed-locks-${process.platform}-${process.arch}/bin/dlock`;
const SCRIPT_PATH = /^\/.*\.[cm]?[jt]sx?$/;
const PROBE_TIMEOUT_MS = 5000;

/**
 * Prefers a dlock in this package, then the one on PATH, and then the one in this platform's npm package. Skips one
 * that Deno may not run, or that is older than this client, if another will do.
 *
 * The system's dlock comes before the packaged one: its administrator upgrades it, and it knows all sources of users.
 * Only `npm run` and its like change that, since they put the packaged one first on PATH.
 */
export function findDlock() {
    const ownFile = findOwnFile();
    const origins = [ownFile, findMainScript()].filter((path) => path !== undefined);
    const installed = [besideModule(ownFile), ON_PATH, ...origins.map(resolvePackaged)];
    const named = installed.filter((program) => program !== undefined);
    const candidates = [...new Set([...named, ...origins.flatMap(permittedLinks)])];
    if (candidates.length === 1) return ON_PATH;
    return candidates.filter(mayRun).find(isUsable) ?? named.find(isWorthStarting) ?? ON_PATH;
}

/** @param {string} program */
function isUsable(program) {
    const version = probe(program);
    return version !== undefined && !isOlder(version, CLIENT_VERSION);
}

/** For a program that cannot be run yet. Its start then prompts, or says what is wrong. @param {string} program */
function isWorthStarting(program) {
    return program !== ON_PATH || isUsable(program);
}

/**
 * Returns what `--version` prints, or undefined if the program is missing. A search of PATH would need more
 * permissions. After other failures the text is empty, and the real start reports them.
 * @param {string} program
 */
function probe(program) {
    try {
        if (IS_DENO) {
            const command = new Deno.Command(program, { args: ["--version"], stdin: "null", ...denoEnvironment({}) });
            return new TextDecoder().decode(command.outputSync().stdout);
        }
        const { error, stdout } = spawnSync(program, ["--version"], {
            stdio: ["ignore", "pipe", "ignore"],
            timeout: PROBE_TIMEOUT_MS,
        });
        if (error) throw error;
        return stdout.toString();
    } catch (error) {
        const { code, name } = Object(error);
        // EACCES is also the answer if PATH has a folder that this user cannot enter.
        return ["ENOENT", "EACCES", "NotFound", "PermissionDenied"].includes(code ?? name) ? undefined : "";
    }
}

/** The file that has this code: this module, mod.cjs, or a bundle. */
function findOwnFile() {
    // In a CommonJS bundle, `import.meta.url` is missing, or names the source on the machine that has built it.
    if (typeof __filename === "string" && isAbsolute(__filename)) return __filename;
    try {
        return fileURLToPath(import.meta.url);
    } catch {
        // The module comes from the network.
        return undefined;
    }
}

/** With `node -e`, argv[1] is an argument of the program instead. */
function findMainScript() {
    const script = process.argv[1] ?? "";
    return SCRIPT_PATH.test(script) ? script : undefined;
}

/** `bin/dlock` beside mod.js, or beside the file that has the code of mod.cjs. @param {string | undefined} ownFile */
function besideModule(ownFile) {
    if (ownFile === undefined) return undefined;
    // In a bundle of the ES modules, the folder above this code is not the package's.
    if (!IS_MOD_CJS && !ownFile.endsWith("/src/find-dlock.js")) return undefined;
    const path = join(dirname(ownFile), IS_MOD_CJS ? "bin/dlock" : "../bin/dlock");
    return isVisible(path) ? path : undefined;
}

/** The real path of the packaged dlock, as the file `origin` would import it. @param {string} origin */
function resolvePackaged(origin) {
    try {
        // Node 18 and CommonJS have no `import.meta.resolve`. In a checkout, Deno's `require.resolve` would prompt.
        if (!IS_DENO || origin.endsWith("/mod.cjs")) return modules.createRequire(origin).resolve(PACKAGED);
        const resolve = import.meta.resolve;
        return fileURLToPath(resolve(PACKAGED));
    } catch {
        // The package is not installed, or Node's permissions hide it.
        return undefined;
    }
}

/**
 * The paths of the packaged dlock in each `node_modules` above `origin`, if Deno may run them. pnpm makes those
 * packages links, and a permission for a link does not cover its target.
 * @param {string} origin
 */
function permittedLinks(origin) {
    if (!IS_DENO) return [];
    const paths = [];
    for (let path = origin; path !== dirname(path); path = dirname(path)) {
        paths.push(join(dirname(path), "node_modules", PACKAGED));
    }
    return paths.filter((path) => mayRun(path) && (!mayRead(path) || isVisible(path)));
}

/** Whether a file exists, and the runtime lets the program see that. @param {string} path */
function isVisible(path) {
    try {
        return mayRead(path) && existsSync(path);
    } catch {
        // Node's permissions hide it.
        return false;
    }
}
