import { steadyNow, wallNow } from "./runtime.js";

/** Smaller differences between the two clocks come from rounding. */
const SMALLEST_GAP_MS = 10;

/**
 * Milliseconds that never go back, and count a suspension of the machine.
 *
 * Only the wall clock shows a suspension. A forward step of that clock looks the same, and makes deadlines earlier.
 */
export class Clock {
    /** The time that the steady clock has missed. */
    missed = 0;
    #steady;
    #wall;
    #last;

    constructor(steady = steadyNow, wall = wallNow) {
        this.#steady = steady;
        this.#wall = wall;
        this.#last = this.#read();
    }

    now() {
        const reading = this.#read();
        const gap = (reading.wall - this.#last.wall) - (reading.after - this.#last.before);
        if (gap >= SMALLEST_GAP_MS) this.missed += gap;
        this.#last = reading;
        return reading.after + this.missed;
    }

    /** Reads the steady clock twice, so that a stall between two readings does not look like a suspension. */
    #read() {
        return { before: this.#steady(), wall: this.#wall(), after: this.#steady() };
    }
}
