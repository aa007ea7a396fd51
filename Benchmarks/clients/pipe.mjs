// SPDX-License-Identifier: Apache-2.0
// The least that a client of `dlock serve` can do: it has no deadlines, checks or cancellation.

import { spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";

/** @param {string} url @param {string} dlock */
export function barePipe(url, dlock) {
  const env = { ...process.env, DLOCK_STORE: url };
  const child = spawn(dlock, ["serve"], { env, stdio: ["pipe", "pipe", "inherit"] });
  /** @type {Map<number, (event: unknown) => void>} */
  const listeners = new Map();
  let partialLine = "";
  let unwritten = "";
  let lastID = 0;

  /** @param {string} text */
  function receive(text) {
    const lines = (partialLine + text).split("\n");
    partialLine = lines.pop() ?? "";
    for (const line of lines) {
      const event = JSON.parse(line);
      if (event.error) throw new Error(event.message);
      listeners.get(event.id)?.(event);
    }
  }

  function write() {
    child.stdin.write(unwritten);
    unwritten = "";
  }

  /** Requests of one turn of the event loop share a write. @param {{id: number} & Record<string, unknown>} request */
  function ask(request) {
    if (!unwritten) process.nextTick(write);
    unwritten += JSON.stringify(request) + "\n";
    return new Promise((resolve) => listeners.set(request.id, resolve));
  }

  /** @param {string} name */
  async function cycle(name) {
    lastID += 1;
    const id = lastID;
    await ask({ op: "acquire", id, names: [name], clock: performance.now() / 1000 });
    await ask({ op: "release", id });
    listeners.delete(id);
  }

  async function close() {
    child.stdin.end();
    await once(child, "exit");
  }

  child.stdout.setEncoding("utf8");
  child.stdout.on("data", receive);
  return { cycle, close };
}
