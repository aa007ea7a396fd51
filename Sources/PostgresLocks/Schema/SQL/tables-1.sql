-- TABLES AND TYPES OF VERSION 1

CREATE TABLE dlock.meta (
    one           boolean PRIMARY KEY DEFAULT true CHECK (one),
    version       int NOT NULL,
    oldest_client int NOT NULL,     -- clients that were made for a lower version must stay away
    swept_token   bigint NOT NULL,  -- at least the last token of every name that was swept
    swept_name    bytea             -- the next sweep continues below it
);
INSERT INTO dlock.meta VALUES (true, 1, 1, 0, NULL);

-- One row for each name in use. Its key grows with the token, and it has lower bounds for the name's claims.
-- So a lookup walks over few of the dead rows that an old snapshot keeps from being vacuumed.
CREATE TABLE dlock.names (
    name    bytea,
    era     bigint,            -- token >> 18, about a quarter of a second; updates within it leave the index alone
    token   bigint NOT NULL,   -- the last one
    oldest  bigint NOT NULL,   -- no holder has a lower token
    front   bigint NOT NULL,   -- no waiter has a lower place
    watched boolean NOT NULL,
    PRIMARY KEY (name, era)
) WITH (fillfactor = 70, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 2000,
        vacuum_truncate = off);

-- One row for each holder and waiter.
CREATE TABLE dlock.claims (
    owner    uuid PRIMARY KEY,
    name     bytea NOT NULL,
    held     boolean NOT NULL,
    rank     bigint NOT NULL,   -- a holder's token, a waiter's place
    mode     bigint NOT NULL,   -- 0 exclusive, -1 shared, -2 shared once its guards have ended, n of n permits
    ttl      bigint NOT NULL,
    expires  bigint NOT NULL,   -- the end of the lease; of a waiter: when it has missed three heartbeats
    since    bigint NOT NULL,
    alone    boolean NOT NULL,  -- no waiter or watcher has come, so its release has nothing to announce
    deferred boolean NOT NULL,  -- released, but kept until it expires
    client   bigint,            -- the address for messages
    presence bigint,            -- the advisory lock of the client's connection; null if the client polls
    nonce    bigint,            -- of the waiter's last request
    host     bytea,
    pid      int,
    label    bytea,
    asked    bigint             -- on the client's clock
) WITH (fillfactor = 70, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 2000,
        vacuum_truncate = off);
CREATE INDEX claims_in_order ON dlock.claims (name, held, rank);

CREATE TABLE dlock.notes (
    name    bytea PRIMARY KEY,
    note    bytea NOT NULL CHECK (length(note) <= 1024),
    expires bigint NOT NULL
);
CREATE INDEX ON dlock.notes (expires);

-- Clients that get one message when the holders of a name change.
CREATE TABLE dlock.watchers (
    name     bytea,
    client   bigint,
    presence bigint,
    expires  bigint NOT NULL,
    PRIMARY KEY (name, client)
);
CREATE INDEX ON dlock.watchers (expires);

-- Messages for clients behind a pooler, which NOTIFY does not reach.
CREATE TABLE dlock.mail (
    client  bigint,
    message text COLLATE "C",
    expires bigint,
    PRIMARY KEY (client, expires, message)
) WITH (vacuum_truncate = off);
CREATE INDEX ON dlock.mail (expires);

-- Clients that have reconnected. Late requests of their earlier connections are refused.
CREATE TABLE dlock.clients (
    client  bigint PRIMARY KEY,
    epoch   bigint NOT NULL,
    expires bigint NOT NULL
);
CREATE INDEX ON dlock.clients (expires);

-- The fields of a request in JSON. The step adds the last three.
CREATE TYPE dlock.request AS (
    op text, name bytea, owner uuid, mode bigint, ms bigint, wait boolean, place bigint, nonce bigint, token bigint,
    note bytea, host bytea, pid int, label bytea, asked bigint, waiters jsonb,
    client bigint, presence bigint, now bigint
);

CREATE TYPE dlock.outcome AS (
    answer  text,
    durable boolean,  -- a holder will rely on it, so the commit waits for the disk and for a synchronous standby
    mail    text[],   -- each is a client and a message
    created boolean   -- it has added a name
);

-- What a request knows of its name.
CREATE TYPE dlock.queue AS (
    era       bigint,   -- as in dlock.names; null without a row
    token     bigint,
    oldest    bigint,
    front     bigint,
    watched   boolean,
    waiting   boolean,
    holders   bigint,
    mode      bigint,
    first_end bigint,   -- of the holders' leases
    last_end  bigint,
    pinned    bigint,   -- since when a guard has kept a holder that has ended, or that has become a reader
    changed   boolean,  -- holders have come or gone
    dirty     boolean,  -- dlock.names has to be written
    durable   boolean,
    mail      text[]
);
