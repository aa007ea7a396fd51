export interface Command {
    program: string;
    args: string[];
    /** Added to the program's environment. */
    env: Record<string, string>;
    /** Whether it serves the store of the test kit. */
    isSimulated?: boolean;
}

export type Report =
    /** The bytes are valid only during the call. */
    | { type: "output"; bytes: Uint8Array }
    /** No more output can be read. This may be reported more than once. */
    | { type: "end"; cause?: unknown }
    /** `status` is the exit code, or the name of a signal. */
    | { type: "exit"; status: number | string }
    /** The process has not started, or its exit will never be reported. */
    | { type: "failure"; cause: unknown };

/**
 * A process in a new session, whose pipes also work while the event loop is blocked.
 *
 * It does not keep the program alive, and the runtime never kills it. Its input stays open after its death.
 */
export interface Child {
    /** Needs no turn of the event loop, unless the process has stopped reading. */
    write(text: string): void;
    closeInput(): void;
    /** Reports the output that has arrived, and its end. */
    poll(): void;
    /** Like `poll`, but certain to empty the pipe. It may block for a moment. */
    catchUp(): void;
    /** Frees what is left after the exit. */
    dispose(): Promise<void>;
}
