/// <reference lib="esnext.disposable" />

/** A name is text, or any bytes. */
export type Name = string | Uint8Array;

/** One name, or several: all are held, or none. */
export type Names = Name | readonly Name[];

/** The options of `withLock`, `acquire` and `tryAcquire`. */
export interface LockOptions {
    /** How long to wait. 0 does not wait. The default is no limit, as is `Infinity`. */
    timeoutMs?: number | undefined;
    /**
     * The lease, which dlock renews; 30 s by default. Files have none, and ZooKeeper uses its session timeout. On
     * Redis, a holder outlasts at most the URL's `restart-grace` (30 s) without a renewal.
     */
    ttlMs?: number | undefined;
    /**
     * Releases the lock after this time, even if the program hangs. The lock counts as lost a third of this time
     * earlier, or at most 5 s earlier: the work must end by then. With 9,000 the body has 6 s; with 60,000 it has 55 s.
     * Without this option, a program that hangs keeps its lock.
     */
    holdAtMostMs?: number | undefined;
    /** Holds the names as a reader. */
    shared?: boolean | undefined;
    /** Holds one of this many permits of each name. */
    permits?: number | undefined;
    /** The resources of the pool with this name. */
    oneOf?: readonly string[] | undefined;
    /** How many resources of the pool; 1 by default. */
    count?: number | undefined;
    /** Which free resources of the pool; the first by default. */
    pick?: "first" | "random" | undefined;
    /** What `dlock status` shows; the script's name by default. */
    label?: string | undefined;
    /** Cancels the wait, which then throws the signal's reason. It never ends a hold. */
    signal?: AbortSignal | null | undefined;
}

/**
 * A held lock. Its functions work when destructured.
 *
 * After a loss, the end of `await using` throws the `LockLostError`. But it does not repeat one that `check()` or
 * `signal.throwIfAborted()` has thrown, so a block that catches that error must handle the loss. If anything else in
 * the block throws, such as an aborted `fetch`, JavaScript makes a `SuppressedError`, whose `error` is the loss.
 */
export interface Lease extends AsyncDisposable {
    /** The first of `tokens`. */
    readonly token: bigint;
    /** The fencing tokens: one for each name, or for each resource of a pool. */
    readonly tokens: readonly bigint[];
    /** `token` without `DLOCK_TOKEN_OFFSET`, for a guarded write in the store itself. */
    readonly guardToken: bigint;
    /** The first of `resources`. */
    readonly resource: string | undefined;
    /** What a pool has granted. Empty for other locks. */
    readonly resources: readonly string[];
    /**
     * Aborts with a `LockLostError` when the lock is lost. Aborts with a `LockReleasedError`, before the release, at
     * `release()`, at the end of `await using`, when a body throws, and at the end of a leader's term. The release does
     * not wait for aborted work.
     *
     * It does not abort when the body of `withLock` or `once` returns, since the result may be a stream that uses it.
     */
    readonly signal: AbortSignal;
    /**
     * Throws `LockLostError` or `LockReleasedError` unless the lock is held. Needs no turn of the event loop.
     *
     * It reads dlock's waiting events, at most once a millisecond. So it sees a forced release, also on files. After a
     * blocked event loop has let the pipe fill up, it blocks until dlock has caught up, for about a second at most.
     */
    readonly check: () => void;
    /**
     * Aborts the signal, and releases the lock. Only the first call can throw: `LockLostError`, or `DlockError` if
     * dlock does not answer.
     */
    readonly release: () => Promise<void>;
    /**
     * After `release()`: true if the store has not confirmed it within 5 s. dlock keeps trying, and others may wait
     * until the lease ends.
     */
    readonly releasePending?: boolean;
}

/** What all jobs may set. */
export interface OnceOptions extends Pick<LockOptions, "ttlMs" | "holdAtMostMs" | "label" | "signal"> {
    /** Whether a failed or interrupted run uses up its period (the default), or is retried by the next call. */
    guarantee?: "at_most_once" | "at_least_once" | undefined;
    /**
     * How long to wait while others have the lock; `Infinity` is no limit. By default, a period that is due waits for
     * one lease and 5 s, to outlast a holder that has died. A named slot and `rerun` wait without a limit.
     */
    timeoutMs?: number | undefined;
}

/** A job for each period of the calendar. Weeks begin on Monday. */
export interface CalendarOptions extends OnceOptions {
    /** One run in each of these periods. */
    each: "hour" | "day" | "week" | "month";
    /** A time zone such as `Europe/Berlin`. The default is UTC, not the machine's zone. */
    zone?: string | undefined;
    perMs?: undefined;
    start?: undefined;
    slot?: undefined;
}

/** A job for each period of a fixed length. */
export interface FixedPeriodOptions extends OnceOptions {
    /** One run in each period of this length. */
    perMs: number;
    /** When one of the periods begins; 1 January 1970 UTC by default. */
    start?: Date | undefined;
    each?: undefined;
    zone?: undefined;
    slot?: undefined;
}

/** A job for each period, of either kind. */
export type PeriodOptions = CalendarOptions | FixedPeriodOptions;

/** A job for a slot that the caller names, such as a version. */
export interface SlotOptions extends OnceOptions {
    /** One run for this name, which is remembered for two years. */
    slot: string;
    each?: undefined;
    zone?: undefined;
    perMs?: undefined;
    start?: undefined;
}

/** A job for each period, and the period that `rerun` runs. */
export type RerunOptions = PeriodOptions & {
    /**
     * A time in a past or present period. Text such as `2027-01-07` or `2027-01-07T03:00` is in the job's zone, unless
     * it ends with `Z` or an offset. Prefer that to a `Date`: `new Date("2027-01-07")` is 6 January in New York.
     *
     * A date prefers the period that begins on that day. Without this option, the present period is repeated, and must
     * have had a run.
     */
    period?: string | Date | undefined;
};

/** The lease of a job's body. */
export interface Run extends Lease {
    /** Only warns: the lock is held until the body ends, since the outcome is recorded under it. */
    readonly release: () => Promise<void>;
}

/** The lease of a job's body, with its period by the store's clock. Use that, not `new Date()`. */
export interface PeriodRun extends Run {
    /**
     * A `Date` has no zone: format it with the job's `timeZone`. June in Berlin begins on 31 May at 22:00 UTC, so on a
     * machine in UTC, `periodStart.getMonth()` says May.
     *
     * ```js
     * const month = new Intl.DateTimeFormat("sv-SE", { timeZone: zone, year: "numeric", month: "2-digit" });
     * const thisMonth = month.format(periodStart); // "2026-06"
     * const lastMonth = month.format(periodStart.getTime() - 1); // "2026-05"
     * ```
     */
    readonly periodStart: Date;
    /** The start of the next period. */
    readonly periodEnd: Date;
}

/**
 * Whether `once` has run its body. The run of a period that is `already_done` may still be in progress; `failed` says
 * that it has failed, or was interrupted. With `busy`, others have the lock, and the period is still due. A named slot
 * is skipped only after a success.
 */
export type OnceResult<T> =
    | {
        readonly ran: true;
        readonly value: T;
        readonly reason?: undefined;
        readonly failed?: undefined;
        readonly lastRun?: undefined;
    }
    | {
        readonly ran: false;
        readonly value?: undefined;
        readonly reason: "already_done";
        readonly failed: boolean;
        readonly lastRun: LastRun;
    }
    | {
        readonly ran: false;
        readonly value?: undefined;
        readonly reason: "busy";
        readonly failed: false;
        readonly lastRun?: undefined;
    };

/** A recorded run of a job. Unknown members are left out. */
export interface LastRun {
    /** The slot's name, or the start of the period in ISO 8601. */
    readonly slot: string;
    readonly began: Date;
    /** `running`, `ended`, `interrupted` or `unknown`. */
    readonly state: string;
    readonly ended?: Date;
    /** 0 if the body has returned, and 1 if it has thrown. A command has its own code. */
    readonly exitCode?: number;
    /** Whether it has ended with another code than 0, or was interrupted. */
    readonly failed: boolean;
    readonly host?: string;
    readonly pid?: number;
    readonly label?: string;
}

/**
 * An attempt of a job, or a command of `dlock run --record`, with the fields of `dlock history --json` in camel case.
 * Unknown members are left out. `token` and `sequence` are `bigint`s, which `JSON.stringify` refuses.
 */
export interface HoldRecord {
    /** Only for a job: the slot's name, or the start of the period in ISO 8601, which `rerun` takes as its `period`. */
    readonly slot?: string;
    readonly began: Date;
    /** `running`, `ended`, `lost`, `held_too_long` or `interrupted`. */
    readonly state: string;
    /** 0 if the body has returned, and 1 if it has thrown. A command has its own code. */
    readonly exitCode?: number;
    readonly durationMs?: number;
    /** The wait for the lock. */
    readonly waitingMs?: number;
    readonly token: bigint;
    /** The number of `dlock run --sequence`. */
    readonly sequence?: bigint;
    /** What it has held of a pool. */
    readonly resource?: string;
    /** True if `dlock run --replaceable` has ended the command for a waiter. */
    readonly replaced?: boolean;
    readonly host?: string;
    readonly pid?: number;
    readonly label?: string;
    readonly user?: string;
}

/** The options of `lead`. */
export interface LeadOptions extends Pick<LockOptions, "ttlMs"> {
    /** The election's value, such as this server's address. Others read it as the `label` of the holder. */
    label?: string | undefined;
    /**
     * When to campaign again: after a loss (the default), or also after the body has returned or thrown.
     *
     * With `always`, an error of the body becomes a warning. Campaigns begin at least a second apart; while the body
     * keeps failing, that time doubles up to a minute, as in `dlock lead --restart always`.
     */
    restart?: "on_loss" | "always" | undefined;
    /**
     * Ends the campaign, which then throws the signal's reason. It also aborts the signal of a leader's body. That
     * process leads until its body ends, and no campaign follows.
     */
    signal?: AbortSignal | null | undefined;
}

/** The options of `status` and `history`. */
export type StatusOptions = Pick<LockOptions, "signal">;

/** The options of `connect`. */
export interface ConnectOptions extends Pick<LockOptions, "signal"> {
    /** How long to wait for the store; not `Infinity`. The default is its `connect-wait`. */
    timeoutMs?: number | undefined;
}

/** Who holds a lock, and who waits for it. It can be outdated when it arrives, so it cannot replace a lock. */
export interface LockStatus {
    readonly name: string;
    readonly held: boolean;
    readonly holders: readonly Participant[];
    /** In the order of the queue. */
    readonly waiters: readonly Participant[];
    /** The server that has the lock, with Redis Sentinel or Cluster. */
    readonly server?: string;
    /** The last recorded run, if the lock is that of a job. */
    readonly lastRun?: LastRun;
    /** The latest attempt of that job that has failed, with either guarantee. */
    readonly lastFailure?: HoldRecord;
}

/**
 * A holder or a waiter, with the fields of `dlock status --json` in camel case. Unknown members are left out. `token`
 * and `sequence` are `bigint`s, which `JSON.stringify` refuses.
 */
export interface Participant {
    readonly host?: string;
    readonly pid?: number;
    readonly label?: string;
    /** Only in a group's folder. */
    readonly user?: string;
    /** Such as `exclusive` or `shared`. */
    readonly mode: string;
    readonly permits?: number;
    /** What a holder has of a pool. */
    readonly resource?: string;
    /** What a waiter wants of a pool. */
    readonly wantedCount?: number;
    readonly wantedResources?: readonly string[];
    /** The id for `dlock release --force --owner`. */
    readonly owner?: string;
    readonly token?: bigint;
    /** The number of `dlock run --sequence`. */
    readonly sequence?: bigint;
    readonly heldSince?: Date;
    readonly heldMs?: number;
    /** For a holder, these describe its wait before the grant. */
    readonly waitingSince?: Date;
    readonly waitingMs?: number;
    /** What is left of the lease. */
    readonly remainingMs?: number;
    /** True for a request with `dlock run --next`. */
    readonly goesNext?: boolean;
    /** True for a stopped process of this machine. */
    readonly paused?: boolean;
    /** True for a `dlock hold`, whose `pid` may have exited. */
    readonly hold?: boolean;
    /** On PostgreSQL, the server process whose guard keeps an ended lease. */
    readonly guardedBy?: number;
}

/** The end of a wait or of a hold, for the option `onEvent`. Members that do not apply are left out. */
export interface LockEvent {
    /** `job` is `once` or `rerun`, and `term` is `lead`. */
    readonly kind: "lock" | "job" | "term";
    /** The first of `names`. */
    readonly name: string;
    /** The names of the request. Bytes are read as UTF-8. */
    readonly names: readonly string[];
    /** A `release` follows each `acquire` whose outcome is `acquired`, also after a loss. */
    readonly stage: "acquire" | "release";
    /**
     * How the stage has ended. More outcomes may follow.
     *
     * - A wait: `acquired`, `busy`, `timed_out`, `cancelled`, `unreachable`, `denied` or `failed`, as in Swift's
     *   metrics; or `already_done`, for a job that is skipped.
     * - A hold: `lost` or `released`. A job whose body has run has `succeeded` or `failed` in place of `released`.
     */
    readonly outcome:
        | "acquired"
        | "busy"
        | "timed_out"
        | "cancelled"
        | "unreachable"
        | "denied"
        | "failed"
        | "already_done"
        | "released"
        | "lost"
        | "succeeded";
    /** From the request to its answer. */
    readonly waitMs: number;
    /** From the grant to the end of the release. */
    readonly holdMs?: number;
    /** The lease's `token`. It is a `bigint`, which `JSON.stringify` refuses. */
    readonly token?: bigint;
    /** The `reason` of the `LockLostError`, if the outcome is `lost`. */
    readonly reason?: string;
}

/** The options of `new Locks`. */
export interface LocksOptions {
    /**
     * The path of the `dlock` program. Without it, the client runs the first of these:
     *
     * 1. `bin/dlock` beside `mod.js`. Deno must be allowed to run that file, and to read the package's folder.
     * 2. The one on `PATH`. Under `npm run`, the platform's package comes first there.
     * 3. The one in the platform's package, such as `swift-distributed-locks-linux-x64`.
     *
     * It skips one that Deno may not run, or that is older than this client, if another will do.
     */
    dlock?: string | undefined;
    /**
     * Gets the end of each wait and each hold, for metrics and traces. It runs in the asynchronous context of the
     * request. A promise that it returns is not awaited, and an error becomes a warning.
     *
     * A call that throws before it makes a request, as for an unknown option, has no event.
     */
    onEvent?: ((event: LockEvent) => unknown) | undefined;
    /**
     * Gets the warnings of the client and of dlock, such as failing renewals and losses, which otherwise go to standard
     * error. If it throws, the warning goes to standard error too.
     */
    onWarning?: ((message: string) => unknown) | undefined;
}

/**
 * The locks of one store. A `dlock` process, started at the first request, holds and renews them. That process ends
 * after `close()`, or when this object is garbage-collected, which never happens while a request is open.
 *
 * **Requests.** Locks are not re-entrant: two requests of one program conflict as two programs do. Requests for one
 * name join its queue in the order of the calls, also after a cancellation. Requests for several names and for pools
 * have no such order. At most 10,000 requests can wait or hold at once; the last 1,000 are kept for names that have no
 * open request.
 *
 * **The event loop.** A wait, a campaign, a release, and the body of `withLock`, `once` or `lead` keep the program
 * alive. An idle client and a lease from `acquire` do not. So a body whose promise never settles keeps its lock.
 *
 * You may block the event loop right after a request or a release, since the client writes it to dlock during the
 * call. There are two exceptions. A request that you make while dlock still starts needs a turn of the event loop. And
 * if dlock has stopped reading, Node keeps the unwritten data until the next `check()` or turn of the event loop.
 *
 * **Signals and exits.** If the program gets INT or TERM and cleans up, the locks stay held until their release. If it
 * exits or is killed, dlock releases them.
 *
 * A container's end also kills dlock. A server then frees the locks a second later if dlock could still ask for that,
 * and otherwise when their leases end. For a prompt handover, stop the work and await its release before you exit.
 *
 * **Failures.** If the server does not answer, or dlock is stopped, a lock counts as lost before its lease ends. Locks
 * in files stay held. If dlock is killed, the loss has the reason `dlock_ended`, and the next request starts a new
 * process. A server then keeps the locks for the rest of their leases.
 *
 * In Deno, each `Locks` also has a thread. If that fails, or does not answer for 5 s, all leases are lost with
 * `dlock_ended`, and all waits fail. The locks stay held until their release.
 *
 * **Worker threads.** dlock gets the worker's `process.env`, in Deno as in Node. In Node, await `close()` in a worker
 * before it is terminated, calls `process.exit`, or ends with a lease. Otherwise its locks are released, but its dlock
 * stays as a zombie until the program ends. On Linux, each worker that finds five such zombies warns.
 *
 * **Clocks.** If the wall clock is set forward past a lease's deadline, the lease counts as lost. JavaScript cannot
 * tell that from a suspension of the machine, which only the wall clock shows.
 *
 * **Subclasses.** `withLock` and `tryAcquire` call `acquire`, so a subclass can override it to change the names.
 * `once`, `rerun`, `lead`, `status` and `history` do not call it: override them too. If a subclass overrides only
 * `acquire`, each of them warns once, and uses the name as given. `simulateLoss` takes the changed name.
 */
export class Locks implements AsyncDisposable {
    /**
     * `url` is a store's URL, a folder, or `local` for the locks of this user on this machine. If it is undefined,
     * `DLOCK_STORE` or `/etc/dlock/store` must name the store; otherwise each request throws `InvalidRequestError`.
     *
     * A relative folder, such as `./locks`, starts at the working directory in which you create the `Locks`. Each new
     * dlock process reads the option `dlock` and the files that a URL names again, so write absolute paths there.
     */
    constructor(url?: string | URL, options?: LocksOptions);
    /**
     * Runs `body` under the lock, releases, and returns the body's result.
     *
     * Throws `LockLostError` if the lock was lost meanwhile. If the body has thrown another error, that is the `cause`.
     */
    withLock<T>(names: Names, body: (lease: Lease) => T | PromiseLike<T>): Promise<T>;
    withLock<T>(names: Names, options: LockOptions | undefined, body: (lease: Lease) => T | PromiseLike<T>): Promise<T>;
    /**
     * Waits for the lock. Release it in `finally`, or declare it with `await using`.
     *
     * Use this only for a lock that must outlive a function. Prefer `withLock`, which also stops work that has failed.
     */
    acquire(names: Names, options?: LockOptions): Promise<Lease>;
    /** Returns null if others have the lock. */
    tryAcquire(names: Names, options?: Omit<LockOptions, "timeoutMs">): Promise<Lease | null>;
    /**
     * Runs `body` under the lock, unless the present period or the slot has had its run, on any machine. Give
     * exactly one of `each`, `perMs` and `slot`. Swift, Python and `dlock run` share the job if they use its name and
     * period.
     *
     * It starts no timer: call it from a scheduler, or in a loop.
     *
     * A body that throws counts as failed. A body that returns counts as a success, so throw if you stop early, as
     * `signal.throwIfAborted()` does.
     *
     * A call up to 30 s before a period waits for that period, whatever its `timeoutMs`.
     *
     * A call for a named slot returns only once a run has succeeded, so it waits for a run that is under way. If an
     * at-most-once run has failed or was interrupted, it throws `JobFailedError`. A period is then skipped with
     * `failed`, so that a poll goes on.
     *
     * Throws as `withLock` does, but for a period a busy lock is a result. Throws `RunNotRecordedError` if
     * at-least-once work has succeeded, but may be repeated.
     *
     * Throws `InvalidRequestError` inside a lock of the same name: an enclosing `dlock`, or a job, a term or a
     * `withLock` of this object. Before Node 24, a process that has not yet run a job recognizes `withLock` only until
     * its body's first `await`; after that, the job waits for it.
     */
    once<T>(name: Name, options: PeriodOptions, body: (run: PeriodRun) => T | PromiseLike<T>): Promise<OnceResult<T>>;
    once<T>(
        name: Name,
        options: PeriodOptions | SlotOptions,
        body: (run: Run) => T | PromiseLike<T>,
    ): Promise<OnceResult<T>>;
    /**
     * Runs `body` under the job's lock, even if its period or slot has had its run, and returns the body's result. Pass
     * the options of `once`.
     *
     * The run is recorded as that of its period, unless a later period has run. So repeating yesterday leaves today
     * due.
     *
     * Throws as `withLock` does, and `InvalidRequestError` for a future period.
     *
     * ```js
     * await locks.rerun("invoices", { each: "day", zone: "Europe/Berlin", period: "2027-01-07" }, sendInvoices);
     * ```
     */
    rerun<T>(name: Name, options: RerunOptions, body: (run: PeriodRun) => T | PromiseLike<T>): Promise<T>;
    rerun<T>(name: Name, options: RerunOptions | SlotOptions, body: (run: Run) => T | PromiseLike<T>): Promise<T>;
    /**
     * Campaigns until this process leads, and then runs `body`. Settles as a body does that ends while it leads,
     * unless `restart` is `always`.
     *
     * The term ends with the body, and its signal then aborts. So a body that only starts a timer must then wait for
     * that signal. The body runs again in each term, so create its resources inside it. A term's `release()` lets the
     * next candidate lead at once; `lead` still ends with its body.
     *
     * A loss aborts that signal too. `lead` then waits for the body, discards its result, and campaigns again.
     *
     * A body that reads neither the term's `signal` nor its `check` could lead beside another. If it returns within
     * 250 ms, `lead` throws `InvalidRequestError`, whatever `restart` says. If it still runs 5 s after a loss, **the
     * process exits with 80**; in a worker, that thread does. A simulated loss causes no exit.
     *
     * A campaign outlasts an outage of the store. If dlock is killed, it warns, and continues with a new process after
     * a second. Another error, such as a wrong password, is thrown. `close()` ends a campaign with `LocksClosedError`;
     * a leader goes on, but no campaign follows.
     *
     * ```js
     * const shutdown = new AbortController();
     * process.once("SIGTERM", () => shutdown.abort());
     *
     * try {
     *   await locks.lead("scheduler", { signal: shutdown.signal }, ({ signal, token }) => runScheduler(signal, token));
     * } catch (error) {
     *   if (!shutdown.signal.aborted) throw error;
     * }
     * ```
     */
    lead<T>(name: Name, body: (term: Lease) => T | PromiseLike<T>): Promise<T>;
    lead<T>(name: Name, options: LeadOptions | undefined, body: (term: Lease) => T | PromiseLike<T>): Promise<T>;
    /** Reads the holders, the waiters, the last run and the last failure. It takes no lock. */
    status(name: Name, options?: StatusOptions): Promise<LockStatus>;
    /** Reads the latest attempts of a job, the oldest first, as `dlock history` does. It takes no lock. */
    history(name: Name, options?: StatusOptions): Promise<HoldRecord[]>;
    /**
     * Starts dlock, connects and logs in now. Throws if the URL or the password is wrong, or the store is down.
     *
     * It is optional. Without it, the first request spends part of its timeout on connecting.
     */
    connect(options?: ConnectOptions): Promise<void>;
    /**
     * Fails all waits and campaigns, and refuses new requests. Held locks stay held; dlock exits after the last
     * release.
     */
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}

/** The options of `isolated`. */
export interface IsolatedOptions {
    /** The store's date; the present by default. */
    now?: Date | undefined;
}

/** A length of time: the sum of its members. A day has 24 hours. */
export interface Duration {
    days?: number | undefined;
    hours?: number | undefined;
    minutes?: number | undefined;
    seconds?: number | undefined;
}

/** The store of one test, from `isolated`. */
export interface SimulatedStore extends AsyncDisposable {
    /** Moves the store's date, which decides whether a job is due. It ends no lease, and changes no `Date`. */
    advance(duration: Duration): Promise<void>;
    /**
     * Lets another holder take the lock, which must be free. Each wait for it then times out at once, and a campaign
     * stands by.
     */
    busy(name: Name): Promise<void>;
    /** Ends `busy`. */
    free(name: Name): Promise<void>;
    /**
     * Releases the lock by force. When this returns, its leases are lost with the reason `revoked`. Throws
     * `InvalidRequestError` if nobody holds it.
     */
    lose(name: Name): Promise<void>;
    /** Fails the waits and campaigns in this store, and gives the `Locks` its own store again. */
    close(): Promise<void>;
}

/**
 * For tests: gives `locks` an empty store in memory, whose date stands still, until that store is closed. It needs
 * dlock, but no server. Meanwhile `locks.close()` closes only this store.
 *
 * Throws `InvalidRequestError` if `locks` has open requests, or is isolated already.
 *
 * ```js
 * test("the report is sent once a day", async (t) => {
 *   const store = await isolated(locks, { now: new Date("2027-01-07T03:00Z") });
 *   t.after(() => store.close());
 *   assert.equal((await sendReport()).ran, true);
 *   assert.equal((await sendReport()).ran, false);
 *   await store.advance({ days: 1 });
 *   assert.equal((await sendReport()).ran, true);
 * });
 * ```
 */
export function isolated(locks: Locks, options?: IsolatedOptions): Promise<SimulatedStore>;

/**
 * For tests: makes the leases that `locks` holds for `name` lost, with the reason `revoked`. It also works in `once`
 * and `lead`.
 *
 * Only the client is affected: the store keeps the lock until its release, and records a job's outcome as usual. So a
 * second client cannot take the lock while the work is still running.
 *
 * Throws `InvalidRequestError` if `locks` holds no such lease.
 */
export function simulateLoss(locks: Locks, name: Name): void;

/** The base of all errors of this package. The stack shows the call that made the request. */
export class LockError extends Error {
    constructor(kind: string, message: string);
    /** A stable word, such as `busy` or `unreachable`. More may follow. */
    readonly kind: string;
    /** The name or names, as the request gave them. Undefined if the call has no name. */
    readonly lockName: Names | undefined;
}
/** Others have the lock, and `timeoutMs` is 0. The kind is `busy`. */
export class LockBusyError extends LockError {}
/** Others still had the lock after `timeoutMs`. The kind is `timed_out`. */
export class LockTimeoutError extends LockError {}
/** The lock is lost. Stop the work. The kind is `lost`. */
export class LockLostError extends LockError {
    constructor(reason: string, message: string);
    /**
     * Why the lock is lost. More reasons may follow.
     *
     * - `expired`: No renewal was confirmed in time.
     * - `held_too_long`: `holdAtMostMs` is about to pass.
     * - `revoked`: The lock was released by force.
     * - `removed`, `session_ended`: The store no longer has the lock, or its session.
     * - `dlock_ended`: The dlock process, or the way to it, is gone.
     */
    readonly reason: string;
}
/**
 * `check()` was called after the release. Also the signal's reason when it aborts ahead of a release. The kind is
 * `released`.
 */
export class LockReleasedError extends LockError {
    constructor();
}
/** The store does not answer (`unreachable`), or answers with an error (`store_failed`). */
export class StoreError extends LockError {}
/** The store denies access. The kind is `denied`. */
export class AccessDeniedError extends LockError {}
/**
 * The named slot of an at-most-once job has had its run, which has failed or was interrupted. Repeat it with `rerun`.
 * The kind is `job_failed`.
 */
export class JobFailedError extends LockError {}
/** At-least-once work has succeeded, but may not be marked. So it may be repeated. The kind is `not_recorded`. */
export class RunNotRecordedError extends LockError {}
/**
 * The request or the URL is wrong, no store is named, or too many requests are open (`invalid`); or the store cannot
 * do it (`unsupported`).
 */
export class InvalidRequestError extends LockError {
    /** `too_many_requests` at the limit of open requests. The same request may succeed later. */
    readonly reason: string | undefined;
}
/**
 * dlock is missing, is older than this client, has died during a wait, or does not answer. The kind is `dlock`. If
 * dlock cannot start, `cause` is the runtime's error.
 *
 * If dlock does not answer, a call fails:
 *
 * - after 60 s, for the start of dlock, `tryAcquire`, `status`, `history` and `connect`;
 * - 15 s after its timeout, for a wait to which you have given one;
 * - after 15 s, for a release. The release of a job also gets the rest of its lease, to record the run.
 */
export class DlockError extends LockError {
    constructor(message: string);
}
/** `close()` was called. The kind is `closed`. */
export class LocksClosedError extends LockError {
    constructor();
}
