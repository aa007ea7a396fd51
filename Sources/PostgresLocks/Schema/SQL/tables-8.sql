-- TABLES AND TYPES OF VERSION 8

ALTER TABLE dlock.meta
    ADD COLUMN life text,                          -- dlock.life() at the last check
    ADD COLUMN created bigint NOT NULL DEFAULT 0,  -- when the schema got this mark
    ADD COLUMN lost bigint NOT NULL DEFAULT 0,     -- when the server may last have lost locks
    ADD COLUMN cause text NOT NULL DEFAULT 'none',
    ADD COLUMN grace bigint NOT NULL DEFAULT 0;    -- the longest pause that a caller has made since

-- The first two count for a whole batch. dlock.check_mark sets the last four.
ALTER TYPE dlock.request
    ADD ATTRIBUTE grace bigint, ADD ATTRIBUTE knew bigint, ADD ATTRIBUTE keep boolean,
    ADD ATTRIBUTE lost bigint, ADD ATTRIBUTE cause text,
    ADD ATTRIBUTE paused_until bigint,    -- null if the caller may get locks
    ADD ATTRIBUTE others_pause boolean;   -- a client with a longer grace may not get locks yet
