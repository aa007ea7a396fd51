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

/** The reason of an exit. `onWarning` could not be awaited. @param {string} message */
export function printFatal(message) {
    console.error(`swift-distributed-locks: ${message}`);
}

/** What can change other text on a terminal. JSON escapes only the first 32 of these. */
const CONTROLS = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** The names of locks for a message, with visible control characters. @param {import("../mod.d.ts").Names} names */
export function quoted(names) {
    const text = textsOf(names).map((name) => JSON.stringify(name)).join(", ");
    return text.replace(CONTROLS, (sign) => `\\u{${sign.codePointAt(0)?.toString(16)}}`);
}

/** @param {import("../mod.d.ts").Names} names */
export function textsOf(names) {
    return [names].flat().map((name) => Buffer.from(name).toString());
}

/** An error with its stack, if it has one. @param {unknown} error */
export function traced(error) {
    const { stack } = Object(error);
    return typeof stack === "string" ? stack : described(error);
}

/** A program can throw anything, also a value without `toString`. @param {unknown} error */
export function described(error) {
    try {
        return String(error);
    } catch {
        return "an object";
    }
}
