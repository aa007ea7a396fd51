// Starts a process in a new session. The runtime never kills it, and its input stays open after its death.

import { spawn as spawnChild } from "node:child_process";
import { once } from "node:events";

/**
 * @typedef {{program: string, args: string[], cwd?: string, env: Record<string, string>}} Command
 * @typedef {object} Spawned
 * @property {AsyncIterable<Uint8Array>} output
 * @property {(text: string) => void} write
 * @property {() => void} closeInput
 * @property {Promise<number | string>} status The exit code, or the name of a signal.
 */

/** A write only fails if the process has died, and the end of its output reports that. */
function ignore() {}

/** @param {Command} command @returns {Promise<Spawned>} */
async function spawnInNode({ program, args, cwd, env }) {
    const child = spawnChild(program, args, {
        cwd,
        env: { ...process.env, ...env },
        stdio: ["pipe", "pipe", "inherit"],
        detached: true,
    });
    await once(child, "spawn");
    const input = child.stdin;
    input.on("error", ignore);
    // Node destroys `child.stdin` when the child exits. The guard would then free locks in files under running work.
    Object.assign(child, { stdin: null });
    return {
        output: child.stdout,
        write: (text) => input.write(text),
        closeInput: () => input.end(() => input.destroy()),
        status: once(child, "exit").then(([code, signal]) => code ?? signal),
    };
}

/**
 * Unlike Deno's `node:child_process`, this needs no permission to read the environment.
 * @param {Command} command @returns {Spawned}
 */
function spawnInDeno({ program, args, cwd, env }) {
    const child = new Deno.Command(program, {
        args,
        cwd,
        env,
        stdin: "piped",
        stdout: "piped",
        stderr: "inherit",
        detached: true,
    }).spawn();
    // Deno may kill a referenced child when it exits. Its locks would then last for a whole lease.
    child.unref();
    const input = child.stdin.getWriter();
    const encoder = new TextEncoder();
    return {
        output: child.stdout,
        write: (text) => input.write(encoder.encode(text)).catch(ignore),
        closeInput: () => input.close().catch(ignore),
        status: child.status.then(({ code, signal }) => signal ?? code),
    };
}

export const spawn = "Deno" in globalThis ? spawnInDeno : spawnInNode;
