/** A power of two, so that the counters can overflow. */
const CAPACITY = 2 ** 17;

/**
 * A queue of bytes in shared memory, from one thread to another. Run scripts/deno-thread after a change.
 * @typedef {{bytes: Uint8Array, written: Int32Array, read: Int32Array}} Ring
 */

/** An integer that two threads share. */
export function sharedCell() {
    return new Int32Array(new SharedArrayBuffer(4));
}

/** @returns {Ring} */
export function createRing() {
    return { bytes: new Uint8Array(new SharedArrayBuffer(CAPACITY)), written: sharedCell(), read: sharedCell() };
}

/** Appends as much as fits in one piece, and returns the rest. @param {Ring} ring @param {Uint8Array} bytes */
export function put(ring, bytes) {
    const written = Atomics.load(ring.written, 0);
    const used = (written - Atomics.load(ring.read, 0)) | 0;
    const start = written & (CAPACITY - 1);
    const count = Math.min(bytes.length, CAPACITY - used, CAPACITY - start);
    ring.bytes.set(bytes.subarray(0, count), start);
    Atomics.add(ring.written, 0, count);
    return bytes.subarray(count);
}

/** Removes and returns all bytes. @param {Ring} ring */
export function take(ring) {
    const read = Atomics.load(ring.read, 0);
    const bytes = new Uint8Array((Atomics.load(ring.written, 0) - read) | 0);
    const start = read & (CAPACITY - 1);
    const first = ring.bytes.subarray(start, start + bytes.length);
    bytes.set(first);
    bytes.set(ring.bytes.subarray(0, bytes.length - first.length), first.length);
    Atomics.add(ring.read, 0, bytes.length);
    return bytes;
}
