import { Buffer } from "node:buffer";

/**
 * Returns the function that delivers a warning. It never throws, since it also runs while events are delivered.
 * @param {((message: string) => unknown) | undefined} callback @returns {(message: string) => void}
 */
export function warningsTo(callback) {
    if (callback === undefined) return print;
    return async (message) => {
        try {
            await callback(message);
        } catch (error) {
            print(`${message} (onWarning threw ${described(error)})`);
        }
    };
}

/** @param {string} message */
function print(message) {
    console.warn(`swift-distributed-locks: ${message}`);
}

/** A lock's name for a message, without line breaks. @param {import("../mod.d.ts").Name} name */
export function quoted(name) {
    return JSON.stringify(Buffer.from(name).toString());
}

/** A program can throw anything, also a value without `toString`. @param {unknown} error */
export function described(error) {
    try {
        return String(error);
    } catch {
        return "an object";
    }
}
