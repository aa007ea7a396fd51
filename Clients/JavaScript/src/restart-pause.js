const SHORTEST_MS = 1000;
const LONGEST_MS = 60_000;

/** The pauses of `dlock lead --restart always`: a leader that fails again and again is started less and less often. */
export class RestartPause {
    /** The time from start to start. */
    #lengthMs = SHORTEST_MS;

    /**
     * Returns how long to wait before the next campaign.
     * @param {boolean} hasFailed @param {number} elapsedMs How long ago the last campaign began.
     */
    next(hasFailed, elapsedMs) {
        // A leader that ran for longer than the longest pause does not continue a series of failures.
        if (!hasFailed || elapsedMs >= LONGEST_MS) this.#lengthMs = SHORTEST_MS;
        const restMs = Math.max(this.#lengthMs - elapsedMs, 0);
        if (hasFailed) this.#lengthMs = Math.min(this.#lengthMs * 2, LONGEST_MS);
        return restMs;
    }
}
