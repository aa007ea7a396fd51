/** @import { Names } from "../mod.d.ts" */
/** @import { LockError } from "./errors.js" */

/** The program's call that has made a request. Most errors arise later, in a callback with no frame of the program. */
export class Call {
    #names;
    #site;

    /** @param {Names} names @param {Error} site Made in the public method. V8 formats its stack only on demand. */
    constructor(names, site) {
        this.#names = names;
        this.#site = site;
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
