// What a DenoChild and its thread share.

import type { Ring } from "./ring.js";

/** A pair of counters. The thread has answered when they are equal. */
export interface Question {
    asked: Int32Array;
    answered: Int32Array;
}

export interface Shared {
    input: Ring;
    output: Ring;
    threadBell: Int32Array;
    ownerBell: Int32Array;
    isInputClosed: Int32Array;
    /** Set by the thread when dlock's output has ended. dlock's exit status follows as an "exit" message. */
    hasEnded: Int32Array;
    /** Answered at once, which proves that the thread lives. */
    ping: Question;
    /** Answered only after the thread's runtime has polled dlock's output. */
    catchUp: Question;
}

export interface ThreadData {
    program: string;
    options: Deno.CommandOptions;
    shared: Shared;
    hasWaitAsync: boolean;
}

export type Message =
    | { type: "exit"; status: number | string }
    | { type: "failure"; name?: string; message: string };
