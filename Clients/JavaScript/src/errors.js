/** The names of this package's classes. A minifier changes `Class.name`. @type {Map<unknown, string>} */
const NAMES = new Map();

/** Marks the instances of a class, in every copy of this package. @param {string} name */
function brand(name) {
    return Symbol.for(`swift-distributed-locks.${name}`);
}

export class LockError extends Error {
    /** @type {import("../mod.d.ts").Names | undefined} */
    lockName;

    /** @param {string} kind @param {string} message @param {ErrorOptions} [options] */
    constructor(kind, message, options) {
        super(message, options);
        this.name = NAMES.get(new.target) ?? new.target.name;
        this.kind = kind;
    }

    /** A program may load this package twice, with `import` and `require`. @override @param {unknown} value */
    static [Symbol.hasInstance](value) {
        const name = NAMES.get(this);
        if (name === undefined) return super[Symbol.hasInstance](value);
        return brand(name) in Object(value);
    }
}

export class LockBusyError extends LockError {}
export class LockTimeoutError extends LockError {}
export class StoreError extends LockError {}
export class AccessDeniedError extends LockError {}
export class JobFailedError extends LockError {}
export class RunNotRecordedError extends LockError {}

export class InvalidRequestError extends LockError {
    /** @type {string | undefined} */
    reason;
}

export class LockLostError extends LockError {
    /** @param {string} reason @param {string} message @param {ErrorOptions} [options] */
    constructor(reason, message, options) {
        super("lost", message, options);
        this.reason = reason;
    }
}

export class LockReleasedError extends LockError {
    constructor() {
        super("released", "The lock was released. Await all work that needs it before the release.");
    }
}

export class DlockError extends LockError {
    /** @param {string} message @param {ErrorOptions} [options] */
    constructor(message, options) {
        super("dlock", message, options);
    }
}

export class LocksClosedError extends LockError {
    constructor() {
        super("closed", "These Locks are closed. Create new ones.");
    }
}

const ALL_CLASSES = {
    AccessDeniedError,
    DlockError,
    InvalidRequestError,
    JobFailedError,
    LockBusyError,
    LockError,
    LockLostError,
    LockReleasedError,
    LocksClosedError,
    LockTimeoutError,
    RunNotRecordedError,
    StoreError,
};
for (const [name, Class] of Object.entries(ALL_CLASSES)) {
    NAMES.set(Class, name);
    Object.defineProperty(Class.prototype, brand(name), { value: true });
}

const CLASSES_BY_KIND = new Map([
    ["busy", LockBusyError],
    ["timed_out", LockTimeoutError],
    ["unreachable", StoreError],
    ["store_failed", StoreError],
    ["denied", AccessDeniedError],
    ["invalid", InvalidRequestError],
    ["unsupported", InvalidRequestError],
    ["job_failed", JobFailedError],
    ["not_recorded", RunNotRecordedError],
]);

/** @param {{error?: string, reason?: string, message?: string}} event */
export function errorOf({ error: kind = "unknown", reason, message = kind }) {
    if (kind === "lost") return new LockLostError(reason ?? "unknown", message);
    const Class = CLASSES_BY_KIND.get(kind) ?? LockError;
    const error = new Class(kind, message);
    if (error instanceof InvalidRequestError) error.reason = reason;
    return error;
}
