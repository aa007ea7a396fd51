/**
 * The version of this client, which is also the oldest dlock that it accepts. It repeats that of package.json, which a
 * bundle lacks, and which Deno may not be allowed to read.
 */
export const CLIENT_VERSION = "0.8.0";

const NUMBERS = /^(\d+)\.(\d+)\.(\d+)/;

/** Whether the value is a text that begins with a version. @param {unknown} value */
export function isVersion(value) {
    return typeof value === "string" && NUMBERS.test(value);
}

/** False if `version` is no version. @param {string} version @param {string} other */
export function isOlder(version, other) {
    const others = numbers(other);
    for (const [index, number] of numbers(version).entries()) {
        if (number !== others[index]) return number < others[index];
    }
    return false;
}

/** @param {string} version */
function numbers(version) {
    return NUMBERS.exec(version)?.slice(1).map(Number) ?? [];
}
