export class LockError extends Error {
    /** @param {string} kind @param {string} message */
    constructor(kind, message) {
        super(message);
        this.name = new.target.name;
        this.kind = kind;
    }
}

export class LockBusyError extends LockError {}
export class LockTimeoutError extends LockError {}
export class StoreError extends LockError {}
export class AccessDeniedError extends LockError {}
export class InvalidRequestError extends LockError {}

export class LockLostError extends LockError {
    /** @param {string} reason @param {string} message */
    constructor(reason, message) {
        super("lost", message);
        this.reason = reason;
    }
}

export class LockReleasedError extends LockError {
    constructor() {
        super("released", "The lock was released. Await all work that needs it before the release.");
    }
}

export class DlockError extends LockError {
    /** @param {string} message */
    constructor(message) {
        super("dlock", message);
    }
}

export class LocksClosedError extends LockError {
    constructor() {
        super("closed", "These Locks are closed. Create new ones.");
    }
}

const CLASSES = new Map([
    ["busy", LockBusyError],
    ["timed_out", LockTimeoutError],
    ["unreachable", StoreError],
    ["store_failed", StoreError],
    ["denied", AccessDeniedError],
    ["invalid", InvalidRequestError],
    ["unsupported", InvalidRequestError],
]);

/** @param {{error?: string, reason?: string, message?: string}} event */
export function errorOf({ error = "unknown", reason = "unknown", message = error }) {
    if (error === "lost") return new LockLostError(reason, message);
    const Class = CLASSES.get(error) ?? LockError;
    return new Class(error, message);
}
