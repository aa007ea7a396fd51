import { readFileSync } from "node:fs";
import { mayRead } from "./permissions.js";

/** A file of /proc. Empty if the process is gone, the system has no /proc, or permissions hide it. @param {string} name */
export function readProc(name) {
    const path = `/proc/${name}`;
    try {
        return mayRead(path) ? readFileSync(path, "utf8") : "";
    } catch {
        return "";
    }
}
