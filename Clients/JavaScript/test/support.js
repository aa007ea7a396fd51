// @ts-nocheck: tests pass wrong types on purpose.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { Locks } from "../mod.js";
import { CLIENT_VERSION } from "../src/version.js";

export const DLOCK = process.env.DLOCK ?? "dlock";
export const IS_DENO = "Deno" in globalThis;
export const MODULE = new URL("../mod.js", import.meta.url);
export const HELD = { event: "held", tokens: ["1"], guard_tokens: ["1"], reason: "expired" };
const WAIT_LIMIT_MS = 120_000;

/** A store in a temporary folder, and its clients. */
class Fixture {
    folder = mkdtempSync(join(tmpdir(), "dlock-js-"));
    url = join(this.folder, "store");
    #clients = [];
    /** What the clients from `warnedClient` were told. */
    warnings = [];

    client(dlock = DLOCK, url = this.url, options = {}) {
        const locks = new Locks(url, { dlock, ...options });
        this.#clients.push(locks);
        return locks;
    }

    warnedClient(dlock = DLOCK) {
        return this.client(dlock, this.url, { onWarning: (message) => this.warnings.push(message) });
    }

    /** Writes a shell script that stands in for dlock. */
    script(text) {
        const path = join(this.folder, "dlock");
        writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o700 });
        return path;
    }

    /** A client whose real dlock has a known process id and arguments. */
    watchedClient() {
        const path = this.script(`echo $$ >"$0.pid"; echo "$@" >"$0.args"; exec "${DLOCK}" "$@"`);
        return {
            locks: this.warnedClient(path),
            pid: () => Number(readFileSync(`${path}.pid`, "utf8")),
            args: () => readFileSync(`${path}.args`, "utf8"),
        };
    }

    /** A dlock that grants one request until `deadline`, runs `meanwhile`, and answers the release. */
    scriptedHold(deadline, meanwhile = "") {
        return this.script(`
            ${sayHello()}
            read -r request
            echo '{"event":"of_a_later_release","id":1}'
            echo '{"event":"held","id":1,"tokens":["1"],"guard_tokens":["1"],"deadline":${deadline},"reason":"expired"}'
            ${meanwhile}
            while read -r request; do
                case $request in
                    *release*) touch "$0.released"; echo '{"event":"ended","id":1}' ;;
                    *clock*) touch "$0.clock" ;;
                esac
            done`);
    }

    /**
     * A dlock that answers the request with the id N by `answers[N - 1]`, and each release by `released`.
     * `requests()` returns what it has read.
     */
    scriptedAnswers(answers, { hello = {}, released = {} } = {}) {
        const say = (event) => `echo '${JSON.stringify(event)}'`;
        const cases = answers.map((events, index) => {
            const id = index + 1;
            const answer = events.map((event) => say({ id, ...event })).join("; ");
            return `
                *'"release","id":${id}'[,}]*) ${say({ event: "ended", id, ...released })} ;;
                *'"id":${id}'[,}]*) ${answer} ;;`;
        });
        const dlock = this.script(`
            ${sayHello(hello)}
            while read -r request; do
                echo "$request" >>"$0.input"
                case $request in ${cases.join("")} esac
            done`);
        const lines = () => readFileSync(`${dlock}.input`, "utf8").trim().split("\n");
        return { dlock, requests: () => lines().map((line) => JSON.parse(line)) };
    }

    /** Writes a file into the folder, and returns its path. */
    file(name, text) {
        const path = join(this.folder, name);
        writeFileSync(path, text);
        return path;
    }

    /**
     * Runs a program that has `Locks` and `locks`. Deno gets only the documented permission.
     * With `underLock`, the program is the command of a `dlock run` that holds the lock of that name.
     */
    program(source, dlock = DLOCK, { flags = [], env = {}, underLock } = {}) {
        const lines = [
            `import { Locks } from "${MODULE}";`,
            `const locks = new Locks("${this.url}", { dlock: "${dlock}" });`,
            source,
        ];
        const path = this.file("program.mjs", lines.join("\n"));
        const command = IS_DENO ? ["run", "--no-config", `--allow-run=${dlock}`] : [];
        const args = [...command, ...flags, path];
        if (underLock === undefined) return run(process.execPath, args, env);
        return run(DLOCK, ["run", "--store", this.url, underLock, "--", process.execPath, ...args], env);
    }

    /** Runs dlock on this store, and blocks the event loop meanwhile. Returns the exit code. */
    dlockSync(command, ...args) {
        return spawnSync(DLOCK, [command, "--store", this.url, ...args], { timeout: WAIT_LIMIT_MS }).status;
    }

    async untilStatusShows(name, label) {
        await until(async () => {
            const status = await run(DLOCK, ["status", "--json", "--store", this.url, name]);
            return status.includes(label);
        });
    }

    async remove() {
        for (const locks of this.#clients) await locks.close();
        rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 });
    }
}

/** The shell command with which a script that stands in for dlock greets the client. */
export function sayHello(fields = {}) {
    return `echo '${JSON.stringify({ event: "hello", protocol: 1, version: CLIENT_VERSION, ...fields })}'`;
}

export async function run(program, args, env = {}, cwd = new URL("..", import.meta.url)) {
    const child = spawn(program, args, {
        cwd,
        // Deno refuses a narrow --allow-run beside variables such as LD_LIBRARY_PATH.
        env: { PATH: process.env.PATH, HOME: process.env.HOME, NO_COLOR: "1", DENO_NO_UPDATE_CHECK: "1", ...env },
        stdio: ["pipe", "pipe", "inherit"],
        timeout: WAIT_LIMIT_MS,
    });
    let output = "";
    child.stdout.on("data", (chunk) => output += chunk);
    const [code, signal] = await once(child, "close");
    if (code !== 0) throw new Error(`${program} ended with ${code ?? signal}: ${output}`);
    return output;
}

export function storeTest(name, body) {
    test(name, async () => {
        const store = new Fixture();
        let timer;
        const limit = new Promise((_, reject) => {
            timer = setTimeout(() => reject(new Error("The test hangs.")), WAIT_LIMIT_MS);
        });
        try {
            await Promise.race([body(store), limit]);
        } finally {
            clearTimeout(timer);
            await store.remove();
        }
    });
}

export async function until(condition) {
    const end = performance.now() + WAIT_LIMIT_MS;
    while (!await condition()) {
        if (performance.now() > end) throw new Error(`Never true: ${condition}`);
        await pause(20);
    }
}

/** Unlike a listener, it also returns for a signal that has aborted already. */
export async function aborted(signal) {
    if (!signal.aborted) await once(signal, "abort");
}

/** Blocks the event loop. */
export function blockUntil(condition) {
    const end = performance.now() + WAIT_LIMIT_MS;
    const cell = new Int32Array(new SharedArrayBuffer(4));
    while (!condition()) {
        if (performance.now() > end) throw new Error(`Never true: ${condition}`);
        Atomics.wait(cell, 0, 0, 10);
    }
}

/** False for a process that has not been reaped. */
export function isGone(pid) {
    try {
        process.kill(pid, 0);
        return false;
    } catch {
        return true;
    }
}
