// @ts-self-types="./mod.d.ts"

export { Locks } from "./src/locks.js";
export {
    AccessDeniedError,
    DlockError,
    InvalidRequestError,
    LockBusyError,
    LockError,
    LockLostError,
    LockReleasedError,
    LocksClosedError,
    LockTimeoutError,
    StoreError,
} from "./src/errors.js";
