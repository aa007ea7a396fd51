-- TABLES AND TYPES OF VERSION 3

-- If not null, it has the tokens of all holders, at most 16. A lookup then skips the dead rows between them.
ALTER TABLE dlock.names ADD COLUMN tokens bigint[];

ALTER TYPE dlock.request ADD ATTRIBUTE tables bigint, ADD ATTRIBUTE lease bigint, ADD ATTRIBUTE guards boolean;

ALTER TYPE dlock.queue
    DROP ATTRIBUTE era,
    ADD ATTRIBUTE address tid,          -- of the row in dlock.names; null without one
    ADD ATTRIBUTE tokens bigint[],
    ADD ATTRIBUTE holder dlock.claims,  -- the first one, when the queue was read
    ADD ATTRIBUTE places bigint[];      -- of the first waiters, likewise

IF installed > 0 THEN
    DROP FUNCTION dlock.read, dlock.describe;
END IF;
