// @ts-self-types="./mod.d.ts"

export { Locks } from "./src/locks.js";
export { isolated } from "./src/simulated-store.js";
export { simulateLoss } from "./src/testing.js";
export {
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
} from "./src/errors.js";
