import { Buffer } from "node:buffer";
import { quoted } from "./warnings.js";

/** @import { Name, Names } from "../mod.d.ts" */
/** @import { LockError } from "./errors.js" */

/** The program's call that has made a request. Most errors arise later, in a callback with no frame of the program. */
export class Call {
    #names;
    #site;

    /**
     * @param {Names | undefined} names
     * @param {Error} site Made in the public method. V8 formats its stack only on demand.
     */
    constructor(names, site) {
        this.#names = names;
        this.#site = site;
    }

    get quotedNames() {
        return quoted(this.#names ?? []);
    }

    /** Compares bytes, as the store does. @param {Name} name */
    hasName(name) {
        const bytes = Buffer.from(name);
        return [this.#names ?? []].flat().some((own) => bytes.equals(Buffer.from(own)));
    }

    /** Adds the lock's name. @template {LockError} E @param {E} error */
    name(error) {
        error.lockName = this.#names;
        return error;
    }

    /** Adds the lock's name, and the stack of the call. @template {LockError} E @param {E} error */
    adopt(error) {
        const [, ...frames] = String(this.#site.stack).split("\n");
        error.stack = [`${error.name}: ${error.message}`, ...frames].join("\n");
        return this.name(error);
    }
}
