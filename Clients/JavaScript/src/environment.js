import { isProxy } from "node:util/types";

/**
 * The options that make `Deno.Command` pass this thread's `process.env`, as Node does. They need no permission.
 *
 * Deno's `process.env` is usually a proxy of the real environment: reading it may prompt, and a child inherits it
 * anyway. A worker may have a plain object instead. That can name another store, and a child would not inherit it.
 * @param {Record<string, string>} additions @returns {Pick<Deno.CommandOptions, "env" | "clearEnv">}
 */
export function denoEnvironment(additions) {
    if (isProxy(process.env)) return { env: additions };
    /** @type {Record<string, string>} */
    const env = {};
    for (const [name, value] of Object.entries(process.env)) {
        if (value !== undefined) env[name] = String(value);
    }
    return { env: { ...env, ...additions }, clearEnv: true };
}
