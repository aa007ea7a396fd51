import { LocksClosedError } from "./errors.js";
import { Session } from "./session.js";

/** The way of a `Locks` to one store: its present session, and the command that starts the next one. */
export class Connection {
    /** @type {Session | undefined} */
    session;
    #listener;
    #closing = new AbortController();

    /** @param {import("./child.d.ts").Command} command @param {import("./session.js").Listener} listener */
    constructor(command, listener) {
        this.command = command;
        this.#listener = listener;
    }

    /** Aborts at `close()`. */
    get closing() {
        return this.#closing.signal;
    }

    get requests() {
        return this.session?.requests ?? [];
    }

    /** Starts dlock for the first request, and for the next one after its death. */
    liveSession() {
        if (this.closing.aborted) throw new LocksClosedError();
        if (!this.session?.isUsable) this.session = new Session(this.command, this.#listener);
        return this.session;
    }

    async close() {
        this.#closing.abort();
        await this.session?.close();
    }
}
