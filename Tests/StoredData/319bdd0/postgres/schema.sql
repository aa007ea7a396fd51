-- The schema of swift-distributed-locks, version 7.
--
-- This is one statement. It installs the schema, or upgrades an older one, and needs no superuser and no extension.
-- Run it in a transaction of its own: during an upgrade, lock requests wait for its commit.
-- The role that installs the schema owns it, and should have no other rights. Another role needs:
--
--   GRANT USAGE ON SCHEMA dlock TO app;
--   GRANT EXECUTE ON ALL ROUTINES IN SCHEMA dlock TO app;
--   GRANT SELECT ON dlock.locks, dlock.meta TO app;
--
-- Times are microseconds since 1970 on the server's clock. Advisory locks:
--
--   (1684827952, 0)               the installation or upgrade
--   (1684827952, 1)               the sweep
--   (1684827953, hash of name)    one step at a time for each name
--   (1684827954, hash of owner)   an open guard, for the status and the view
--   (1684827955, hash of client)  the steps of a client, so that its next connection can wait for them
--   a random bigint               the presence of a connection that listens

DO $install$
DECLARE
    -- Logical replication stops at a table or column that a subscriber lacks. So subscribers get this version first.
    subscribers_are_ready constant boolean := false;
    -- A script only warns of an obstacle, so that it can run at each deployment. A client never upgrades.
    caller constant pg_catalog.text := 'script';
    caller_role constant pg_catalog.text := pg_catalog.current_setting('role');
    caller_timeout constant pg_catalog.text := pg_catalog.current_setting('lock_timeout');
    caller_path constant pg_catalog.text := pg_catalog.current_setting('search_path');
    schema_id pg_catalog.oid;
    owner_id pg_catalog.oid;
    installed int := 0;
    publication pg_catalog.text;
    obstacle pg_catalog.text;
    known_routines pg_catalog.oid[];
    new_routine pg_catalog.regprocedure;
BEGIN

PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true);
PERFORM pg_catalog.set_config('lock_timeout', '10s', true);
PERFORM pg_catalog.pg_advisory_xact_lock(1684827952, 0);

<<changes>>
BEGIN

SELECT oid, nspowner INTO schema_id, owner_id FROM pg_catalog.pg_namespace WHERE nspname = 'dlock';

IF EXISTS (SELECT FROM pg_catalog.pg_class WHERE relnamespace = schema_id AND relname = 'meta') THEN
    EXIT changes WHEN caller = 'client';
    installed := (SELECT coalesce(substring(prosrc FROM 'schema_version constant int := ([0-9]+)')::int, 1)
  FROM pg_catalog.pg_proc JOIN pg_catalog.pg_namespace n ON n.oid = pronamespace
 WHERE nspname = 'dlock' AND proname = 'step' LIMIT 1);
    IF installed IS NULL THEN
        RAISE 'the schema % is damaged, or belongs to another program', 'dlock' USING ERRCODE = 'DL004';
    END IF;
    EXIT changes WHEN installed >= 7;
ELSIF EXISTS (SELECT FROM pg_catalog.pg_depend
               WHERE refclassid = 'pg_catalog.pg_namespace'::regclass AND refobjid = schema_id AND deptype = 'n') THEN
    -- The grants above are for a whole schema, and must not reach the routines of an application.
    RAISE 'the schema % is not empty', 'dlock' USING ERRCODE = 'DL004';
END IF;

publication := (SELECT pubname FROM pg_catalog.pg_publication WHERE puballtables
 UNION ALL SELECT pubname FROM pg_catalog.pg_publication_tables WHERE schemaname = 'dlock' LIMIT 1);
-- A publication of a schema lists no table while the schema is empty.
IF publication IS NULL AND pg_catalog.to_regclass('pg_catalog.pg_publication_namespace') IS NOT NULL THEN
    SELECT pubname INTO publication FROM pg_catalog.pg_publication p
      JOIN pg_catalog.pg_publication_namespace ON pnpubid = p.oid WHERE pnnspid = schema_id;
END IF;
IF publication IS NOT NULL AND NOT subscribers_are_ready THEN
    obstacle := pg_catalog.format('the publication %s covers the schema %s, so its subscribers need version 7 first',
                                  publication, 'dlock');
    IF caller <> 'script' THEN RAISE '%', obstacle USING ERRCODE = 'DL005'; END IF;
    RAISE WARNING '%', obstacle USING HINT =
        CASE WHEN installed = 0 THEN 'Their replication stops until this script has run on each of them.'
             ELSE 'Nothing was changed. Upgrade them, then use dlock schema --subscribers-ready.' END;
    EXIT changes WHEN installed > 0;
END IF;

IF installed > 0 THEN
    SELECT proowner INTO owner_id FROM pg_catalog.pg_proc WHERE pronamespace = schema_id AND proname = 'step';
    IF caller = 'script' AND NOT (pg_catalog.pg_has_role(owner_id, 'MEMBER')
                                  AND pg_catalog.has_schema_privilege(owner_id, schema_id, 'CREATE')) THEN
        RAISE WARNING 'the schema % stays at version %', 'dlock', installed
            USING HINT = 'Upgrade as the owner of its routines, who needs CREATE on it.';
        EXIT changes;
    END IF;
    -- New objects get the owner of the old ones, also if an administrator upgrades.
    PERFORM pg_catalog.set_config('role', pg_catalog.pg_get_userbyid(owner_id), true);
    -- Requests queue behind each lock that the upgrade waits for.
    PERFORM pg_catalog.set_config('lock_timeout', '200ms', true);
    -- Each step reads this table first, and no guard does. So no step calls routines of two versions.
    LOCK dlock.clients;
ELSIF caller <> 'script' AND caller_role = 'none' AND pg_catalog.current_setting('is_superuser') = 'off' THEN
    -- A login may be short-lived. Its group, which owns the schema or else the database, stays.
    BEGIN
        PERFORM pg_catalog.set_config('role', rolname, true) FROM pg_catalog.pg_roles r, pg_catalog.pg_database
          WHERE datname = pg_catalog.current_database() AND r.oid = coalesce(owner_id, datdba)
            AND NOT rolsuper AND pg_catalog.pg_has_role(r.oid, 'USAGE');
    EXCEPTION WHEN insufficient_privilege THEN
        NULL;  -- a membership without the option SET
    END;
END IF;

-- The application's event triggers may need the caller's path. Other roles may control that, so it comes last, and
-- what follows takes nothing from it:
--
--   * A type, and an operator or function with exactly the types of its arguments, is found in pg_catalog first.
--     Other functions are qualified. Views and the bodies with RETURN are bound now.
--   * Each other body sets its own path, or qualifies every name.
--   * The types of variables are always qualified. Any role can have a routine compiled under its own path, with
--     plpgsql_validator, and the session then keeps these types.
PERFORM set_config('search_path', concat_ws(', ', 'pg_catalog', nullif(btrim(caller_path), ''), 'pg_temp'), true);

IF schema_id IS NULL THEN
    CREATE SCHEMA dlock;
    SELECT oid INTO schema_id FROM pg_catalog.pg_namespace WHERE nspname = 'dlock';
END IF;
known_routines := ARRAY(SELECT oid FROM pg_catalog.pg_proc WHERE pronamespace = schema_id);

IF installed < 1 THEN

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

END IF;

IF installed < 3 THEN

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

END IF;

IF installed < 4 THEN

-- TABLES AND TYPES OF VERSION 4

-- When the claims or this table were last truncated.
ALTER TABLE dlock.meta ADD COLUMN truncated bigint NOT NULL DEFAULT 0;

-- Earlier versions could bind the view to another schema's function, and so give a column another type. Such a view
-- cannot be replaced. An empty one takes over its grants, and gets its columns below.
DECLARE
    types constant pg_catalog.regtype[] :=
        '{text,text,text,int8,int8,text,int4,text,timestamptz,timestamptz,int4,int4[]}';
    view_id constant pg_catalog.oid := pg_catalog.to_regclass('dlock.locks');
    grants pg_catalog.text[];
    command pg_catalog.text;
BEGIN
    IF EXISTS (SELECT FROM pg_catalog.pg_attribute WHERE attrelid = view_id AND atttypid <> types[attnum]::oid) THEN
        grants := ARRAY(
            SELECT pg_catalog.format('GRANT %s ON dlock.locks TO %s %s', privilege_type,
                                     CASE WHEN grantee = '0' THEN 'PUBLIC' ELSE grantee::regrole::text END,
                                     CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
              FROM pg_catalog.pg_class, pg_catalog.aclexplode(relacl) WHERE oid = view_id);
        DROP VIEW dlock.locks;
        CREATE VIEW dlock.locks AS SELECT;
        FOREACH command IN ARRAY grants LOOP EXECUTE command; END LOOP;
    END IF;
END;

END IF;

-- THE QUEUE OF A NAME. The caller holds the advisory lock of the name.

CREATE OR REPLACE FUNCTION dlock.now() RETURNS bigint LANGUAGE sql
RETURN (pg_catalog.date_part('epoch', pg_catalog.clock_timestamp()) * 1e6::float8)::bigint;

-- The time between the heartbeats of a waiter.
CREATE OR REPLACE FUNCTION dlock.beat(ttl bigint) RETURNS bigint LANGUAGE sql IMMUTABLE
RETURN least(greatest(ttl / 3, 100000), 5000000);

-- Whether a waiter sends its heartbeats, and still has its connection.
CREATE OR REPLACE FUNCTION dlock.alive(r dlock.request, expires bigint, client bigint, presence bigint) RETURNS boolean
LANGUAGE sql
RETURN CASE WHEN expires <= r.now THEN false
            WHEN presence IS NULL OR client = r.client THEN true
            WHEN pg_catalog.pg_try_advisory_lock_shared(presence)
                THEN NOT pg_catalog.pg_advisory_unlock_shared(presence)
            ELSE true END;

CREATE OR REPLACE FUNCTION dlock.admits(q dlock.queue, mode bigint) RETURNS boolean LANGUAGE sql IMMUTABLE
RETURN q.holders = 0 OR (q.mode = mode AND (mode = -1 OR q.holders < mode));

-- When the first waiter has to check, since no message will come: nothing announces an expiry, or a guard's end.
CREATE OR REPLACE FUNCTION dlock.next_check(r dlock.request, q dlock.queue, mode bigint) RETURNS bigint
LANGUAGE sql IMMUTABLE
RETURN CASE WHEN q.pinned IS NOT NULL THEN r.now + least(greatest((r.now - q.pinned) / 4, 5000), 250000)
            WHEN mode = q.mode THEN q.first_end
            ELSE coalesce(q.last_end, r.now) END;

-- Returns a message as mail for the end of the step, or stores it for a client that polls.
CREATE OR REPLACE FUNCTION dlock.tell(r dlock.request, receiver bigint, presence bigint, words text) RETURNS text[]
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF presence IS NOT NULL OR receiver = r.client THEN
        RETURN ARRAY[concat(receiver, ' ', words)];
    ELSIF receiver IS NOT NULL THEN
        INSERT INTO dlock.mail VALUES (receiver, words, r.now + 60000000) ON CONFLICT DO NOTHING;
    END IF;
    RETURN NULL;
END $$;

-- The holders of a name: by their tokens if those are known.
CREATE OR REPLACE FUNCTION dlock.holding(lock_name bytea, oldest bigint, tokens bigint[]) RETURNS SETOF dlock.claims
LANGUAGE sql STABLE AS $$
    SELECT c.* FROM pg_catalog.unnest(tokens) t,
           LATERAL (SELECT * FROM dlock.claims
                     WHERE name OPERATOR(pg_catalog.=) lock_name AND held AND rank OPERATOR(pg_catalog.=) t LIMIT 1) c
     UNION ALL
    SELECT * FROM dlock.claims
     WHERE name OPERATOR(pg_catalog.=) lock_name AND held AND rank OPERATOR(pg_catalog.>=) oldest AND tokens IS NULL
$$;

-- Reads the name, its holders, and the places of at most so many waiters.
-- A placeholder beside shared holders makes the name exclusive. Behind an exclusive holder it counts once that is gone.
CREATE OR REPLACE FUNCTION dlock.read(lock_name bytea, now bigint, most bigint) RETURNS dlock.queue
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    q dlock.queue;
    has_claims boolean;
BEGIN
    SELECT ctid, token, oldest, front, watched, tokens, 0::bigint,
           (SELECT c FROM dlock.claims c WHERE c.name = lock_name AND held AND rank >= n.oldest ORDER BY rank LIMIT 1),
           ARRAY(SELECT rank FROM dlock.claims c WHERE c.name = lock_name AND NOT held AND rank >= n.front
                  ORDER BY rank LIMIT most)
      INTO q.address, q.token, q.oldest, q.front, q.watched, q.tokens, q.holders, q.holder, q.places
      FROM dlock.names n WHERE name = lock_name ORDER BY era DESC LIMIT 1;
    q.mode := (q.holder).mode;
    IF q.mode IS NULL THEN
        IF NOT FOUND THEN
            SELECT (SELECT swept_token FROM dlock.meta WHERE one), 0::bigint, now, false, 0::bigint,
                   '{}'::bigint[], EXISTS (SELECT FROM dlock.claims WHERE name = lock_name)
              INTO q.token, q.oldest, q.front, q.watched, q.holders, q.places, has_claims;
            IF q.token IS NULL THEN
                PERFORM dlock.restore_meta();
                q.token := 0;
            END IF;
            -- A TRUNCATE or a restore has left claims without their name.
            IF has_claims THEN
                SELECT greatest(q.token, max(rank)) INTO q.token FROM dlock.claims WHERE name = lock_name AND held;
                INSERT INTO dlock.names VALUES (lock_name, q.token >> 18, q.token, 0, 0, true);
                RETURN dlock.read(lock_name, now, most);
            END IF;
        END IF;
    ELSIF q.mode = 0 THEN
        q.holders := 1;
        q.first_end := (q.holder).expires;
        q.last_end := q.first_end;
    ELSIF q.tokens IS NULL OR (q.holder).rank > now - 100000 THEN
        SELECT count(*), min(rank), CASE WHEN bool_or(mode = 0) THEN 0 ELSE min(mode) END,
               min(expires), max(expires), NULL::bigint[]
          INTO q.holders, q.oldest, q.mode, q.first_end, q.last_end, q.tokens
          FROM dlock.claims WHERE name = lock_name AND held AND rank >= q.oldest;
        -- Lookups by token cost more, and pay only behind a long holder.
        IF q.holders < 16 AND q.oldest <= now - 100000 THEN
            q.tokens := ARRAY(SELECT rank FROM dlock.holding(lock_name, q.oldest, NULL));
        END IF;
    ELSE
        SELECT count(*), min(rank), CASE WHEN bool_or(mode = 0) THEN 0 ELSE min(mode) END,
               min(expires), max(expires), array_agg(rank)
          INTO q.holders, q.oldest, q.mode, q.first_end, q.last_end, q.tokens
          FROM dlock.holding(lock_name, q.oldest, q.tokens);
    END IF;
    q.waiting := cardinality(q.places) > 0;
    RETURN q;
END $$;

CREATE OR REPLACE FUNCTION dlock.is_outdated(q dlock.queue, now bigint) RETURNS boolean LANGUAGE sql IMMUTABLE
RETURN q.first_end <= now OR q.mode = -2;

-- Removes expired holders, and completes a downgrade.
-- It never waits for a guard: a guarded holder is skipped, and stays in the way.
CREATE OR REPLACE FUNCTION dlock.expire(r dlock.request, q dlock.queue) RETURNS dlock.queue
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    c pg_catalog.record;
    changed boolean;
BEGIN
    FOR c IN SELECT owner, expires FROM dlock.claims
              WHERE name = r.name AND held AND rank >= q.oldest AND (expires <= r.now OR mode = -2)
                FOR UPDATE SKIP LOCKED LOOP
        IF c.expires <= r.now THEN
            DELETE FROM dlock.claims WHERE owner = c.owner;
        ELSE
            UPDATE dlock.claims SET mode = -1 WHERE owner = c.owner;
        END IF;
        changed := true;
    END LOOP;
    q := dlock.read(r.name, r.now, cardinality(q.places));
    q.changed := changed;
    SELECT max(CASE WHEN expires <= r.now THEN greatest(expires, since) ELSE since END) INTO q.pinned
      FROM dlock.claims WHERE name = r.name AND held AND rank >= q.oldest AND (expires <= r.now OR mode = -2);
    RETURN q;
END $$;

CREATE OR REPLACE FUNCTION dlock.load(r dlock.request) RETURNS dlock.queue
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    q dlock.queue := dlock.read(r.name, r.now, 1);
BEGIN
    IF dlock.is_outdated(q, r.now) THEN RETURN dlock.expire(r, q); END IF;
    RETURN q;
END $$;

-- Counts one more holder, and draws its token. The caller writes the claim.
CREATE OR REPLACE FUNCTION dlock.admit(q dlock.queue, mode bigint, now bigint, ends bigint) RETURNS dlock.queue
LANGUAGE plpgsql IMMUTABLE SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    q.token := greatest(q.token + 1, now);
    IF q.holders = 0 THEN q.oldest := q.token; END IF;
    IF q.tokens IS NOT NULL THEN
        q.tokens := CASE WHEN q.holders BETWEEN 1 AND 15 THEN q.tokens || q.token END;
    END IF;
    q.holders := q.holders + 1;
    q.mode := mode;
    q.first_end := least(q.first_end, ends);
    q.last_end := greatest(q.last_end, ends);
    q.changed := true;
    q.dirty := true;
    q.durable := true;
    RETURN q;
END $$;

-- Adds the claim of a request as a waiter, at r.place. Returns null if it is there already.
CREATE OR REPLACE FUNCTION dlock.enqueue(r dlock.request, q dlock.queue) RETURNS dlock.queue
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    holder pg_catalog.uuid;
BEGIN
    INSERT INTO dlock.claims (owner, name, held, rank, mode, ttl, expires, since, alone, deferred,
                              client, presence, nonce, host, pid, label, asked)
    VALUES (r.owner, r.name, false, r.place, r.mode, r.ms * 1000, r.now + 3 * dlock.beat(r.ms * 1000), r.now, false,
            false, r.client, r.presence, r.nonce, r.host, r.pid, r.label, r.asked) ON CONFLICT (owner) DO NOTHING;
    IF NOT FOUND THEN RETURN NULL; END IF;
    IF NOT q.waiting THEN
        IF q.mode <> 0 OR (q.holder).alone THEN
            FOR holder IN SELECT owner FROM dlock.holding(r.name, q.oldest, q.tokens) WHERE alone LOOP
                UPDATE dlock.claims SET alone = false WHERE owner = holder;
            END LOOP;
        END IF;
        q.waiting := true;
    END IF;
    IF r.place < q.front OR q.address IS NULL THEN
        q.front := least(q.front, r.place);
        q.dirty := true;
    END IF;
    RETURN q;
END $$;

-- A claim has asked again. A waiter that was removed, or lost in a crash, gets its former place.
CREATE OR REPLACE FUNCTION dlock.confirm(r dlock.request, q dlock.queue) RETURNS dlock.queue
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    is_held boolean;
BEGIN
    -- Always a write: only its commit shows that an earlier grant is on the disk and on the standby.
    UPDATE dlock.claims
       SET expires = CASE WHEN NOT held THEN r.now + 3 * dlock.beat(r.ms * 1000)
                          WHEN expires > r.now THEN greatest(expires, r.now + r.ms * 1000)
                          ELSE expires END,
           ttl = r.ms * 1000, client = r.client, presence = r.presence, nonce = r.nonce
     WHERE owner = r.owner AND (name = r.name) IS TRUE RETURNING held INTO is_held;
    IF NOT FOUND THEN q := dlock.enqueue(r, q); END IF;
    IF q.token IS NULL THEN RAISE 'dlock: the owner has another name' USING ERRCODE = 'unique_violation'; END IF;
    q.durable := q.durable OR is_held;
    RETURN q;
END $$;

-- Whether a waiter has missed a heartbeat.
CREATE OR REPLACE FUNCTION dlock.is_late(now bigint, expires bigint, ttl bigint) RETURNS boolean LANGUAGE sql IMMUTABLE
RETURN now > expires - 2::bigint * dlock.beat(ttl) + least(dlock.beat(ttl) / 2::bigint, 500000);

-- Whether the caller has reconnected in the last 3 s. Its row expires a day after that.
CREATE OR REPLACE FUNCTION dlock.is_back(r dlock.request) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM FROM dlock.clients WHERE client = r.client AND r.now - (expires - 86400000000) BETWEEN 0 AND 3000000;
    RETURN FOUND;
END $$;

-- The first live waiter has to ask again at the end of a pause. Returns that message.
CREATE OR REPLACE FUNCTION dlock.wake_first_alive(r dlock.request, front bigint) RETURNS text[]
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    w pg_catalog.record;
BEGIN
    FOR w IN SELECT owner, expires, client, presence FROM dlock.claims
              WHERE name = r.name AND NOT held AND rank >= front ORDER BY rank LIMIT 256 LOOP
        IF dlock.alive(r, w.expires, w.client, w.presence) THEN
            RETURN dlock.tell(r, w.client, w.presence, concat('first ', w.owner));
        END IF;
    END LOOP;
    RETURN NULL;
END $$;

-- Whether a pause lasts, or has just ended. If no request has come since its end, there was another outage.
CREATE OR REPLACE FUNCTION dlock.is_pause_recent(now bigint, expires bigint) RETURNS boolean LANGUAGE sql IMMUTABLE
RETURN now < expires + 1000000::bigint;

-- After an outage, waiters that have not returned yet look dead, or have been removed. So the queue pauses for them.
-- A pause is a row at its front, without a lease. No connection has its presence, so all other code takes it for a
-- dead waiter.
CREATE OR REPLACE FUNCTION dlock.begin_pause(r dlock.request, q dlock.queue) RETURNS dlock.queue
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    no_connection constant bigint := -1684827956000000000;
    w pg_catalog.record;
BEGIN
    SELECT owner, ttl, expires INTO w FROM dlock.claims
     WHERE name = r.name AND NOT held AND rank >= q.front ORDER BY rank LIMIT 1;
    IF NOT FOUND THEN RETURN q; END IF;
    IF w.ttl = 0 THEN
        IF dlock.is_pause_recent(r.now, w.expires) THEN RETURN q; END IF;
        DELETE FROM dlock.claims WHERE owner = w.owner;
    END IF;
    q.front := least(q.front - 1, 0);
    q.dirty := true;
    INSERT INTO dlock.claims (owner, name, held, rank, mode, ttl, expires, since, alone, deferred, presence)
    VALUES (gen_random_uuid(), r.name, false, q.front, 0, 0, r.now + 3000000, r.now, false, false, no_connection);
    q.mail := q.mail || dlock.wake_first_alive(r, q.front);
    RETURN q;
END $$;

-- When the server has started; 0 if it hides that.
CREATE OR REPLACE FUNCTION dlock.server_start() RETURNS bigint
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN date_part('epoch', pg_postmaster_start_time()) * 1e6;
EXCEPTION WHEN insufficient_privilege THEN
    RETURN 0;
END $$;

-- Whether the first waiter, which looks dead, may have been in an outage: that of the caller, that of a late waiter
-- behind it, or a restart of the server since its last heartbeat.
CREATE OR REPLACE FUNCTION dlock.follows_outage(r dlock.request, place bigint, lease bigint, expiry bigint)
RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    last_heartbeat constant bigint := expiry - 3 * dlock.beat(lease);
    w pg_catalog.record;
BEGIN
    IF last_heartbeat < dlock.server_start() AND r.now < expiry OR dlock.is_back(r) THEN RETURN true; END IF;
    SELECT ttl, expires, client, presence INTO w FROM dlock.claims
     WHERE name = r.name AND NOT held AND rank > place ORDER BY rank LIMIT 1;
    IF NOT FOUND THEN RETURN false; END IF;
    RETURN dlock.is_late(r.now, w.expires, w.ttl) AND dlock.alive(r, w.expires, w.client, w.presence);
END $$;

-- Whether the waiter of a heartbeat returns from an outage, while earlier ones may be missing.
CREATE OR REPLACE FUNCTION dlock.returns_early(r dlock.request, q dlock.queue) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own pg_catalog.record;
    w pg_catalog.record;
BEGIN
    SELECT held, rank, ttl, expires, presence INTO own FROM dlock.claims WHERE owner = r.owner;
    -- If the server has forgotten this waiter, it may have forgotten earlier ones too.
    IF NOT FOUND THEN RETURN true; END IF;
    IF own.held OR (own.presence <> r.presence OR dlock.is_late(r.now, own.expires, own.ttl)) IS NOT TRUE THEN
        RETURN false;
    END IF;
    SELECT ttl, expires, client, presence INTO w FROM dlock.claims
     WHERE name = r.name AND NOT held AND rank >= q.front AND rank < own.rank ORDER BY rank DESC LIMIT 1;
    IF NOT FOUND THEN RETURN false; END IF;
    -- A parked waiter may be late.
    RETURN w.presence IS NOT NULL AND dlock.is_late(r.now, w.expires, w.ttl)
        OR NOT dlock.alive(r, w.expires, w.client, w.presence);
END $$;

-- Removes dead waiters at the front, and hands the name to those that can run, at most 256 in one request.
-- With `moved`, a waiter has left, so another one may be the first.
CREATE OR REPLACE FUNCTION dlock.serve(r dlock.request, q dlock.queue, moved boolean) RETURNS dlock.queue
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    w pg_catalog.record;
    grants int := 0;
    ends bigint;
    has_paused boolean;
BEGIN
    WHILE q.waiting LOOP
        SELECT ctid, owner, rank, mode, ttl, expires, client, presence, nonce INTO w FROM dlock.claims
         WHERE name = r.name AND NOT held AND rank >= q.front ORDER BY rank LIMIT 1;
        q.waiting := FOUND;
        EXIT WHEN NOT FOUND;
        q.front := w.rank;
        IF NOT dlock.alive(r, w.expires, w.client, w.presence) THEN
            IF w.ttl = 0 AND w.expires - r.now BETWEEN 1 AND 3000000 THEN
                -- The next check is at the end of the pause.
                q.first_end := least(q.first_end, w.expires);
                q.last_end := coalesce(q.last_end, w.expires);
                IF moved THEN q.mail := q.mail || dlock.wake_first_alive(r, q.front); END IF;
                EXIT;
            ELSIF w.ttl = 0 THEN
                has_paused := dlock.is_pause_recent(r.now, w.expires);
                -- The front moves on.
                q.dirty := true;
            ELSIF has_paused IS NOT TRUE AND dlock.follows_outage(r, w.rank, w.ttl, w.expires) THEN
                q := dlock.begin_pause(r, q);
                CONTINUE;
            END IF;
            DELETE FROM dlock.claims WHERE owner = w.owner;
            moved := true;
        ELSIF dlock.admits(q, w.mode) AND grants < 256 THEN
            ends := r.now + w.ttl;
            -- Another client that polls may have crashed unnoticed. It gets its full lease when it asks again.
            IF w.presence IS NULL AND w.client IS DISTINCT FROM r.client THEN ends := w.expires; END IF;
            q := dlock.admit(q, w.mode, r.now, ends);
            grants := grants + 1;
            UPDATE dlock.claims SET held = true, rank = q.token, expires = ends, since = r.now WHERE ctid = w.ctid;
            -- Stored mail can be read even if the standby never confirmed this commit. So its reader has to ask.
            q.mail := q.mail || dlock.tell(r, w.client, w.presence,
                CASE WHEN w.presence IS NULL THEN concat('first ', w.owner)
                     ELSE concat_ws(' ', 'granted', w.owner, q.token, w.nonce) END);
            -- The next waiter cannot join, and its heartbeat comes before this lease ends. So it need not be read.
            EXIT WHEN w.mode = 0 AND ends - r.now > 5000000;
        ELSE
            -- No message if its next heartbeat comes early enough.
            IF grants = 256 OR (moved OR q.changed)
                               AND dlock.next_check(r, q, w.mode) < w.expires - 2 * dlock.beat(w.ttl) THEN
                q.mail := q.mail || dlock.tell(r, w.client, w.presence, concat('first ', w.owner));
            END IF;
            EXIT;
        END IF;
    END LOOP;
    RETURN q;
END $$;

-- Ends a request: notifies the watchers, and writes the row of the name.
CREATE OR REPLACE FUNCTION dlock.save(r dlock.request, q dlock.queue, answer text) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    w pg_catalog.record;
BEGIN
    IF q.changed AND q.watched THEN
        FOR w IN DELETE FROM dlock.watchers WHERE name = r.name RETURNING client, presence LOOP
            q.mail := q.mail || dlock.tell(r, w.client, w.presence, 'changed ' || encode(r.name, 'hex'));
        END LOOP;
        q.watched := false;
        q.dirty := true;
    END IF;
    IF q.dirty AND q.address IS NOT NULL THEN
        UPDATE dlock.names SET era = q.token >> 18, token = q.token, oldest = q.oldest, watched = q.watched,
                               front = CASE WHEN q.waiting THEN q.front ELSE greatest(q.front, r.now) END,
                               tokens = q.tokens
         WHERE ctid = q.address;
    ELSIF q.dirty THEN
        INSERT INTO dlock.names VALUES (r.name, q.token >> 18, q.token, q.oldest, q.front, q.watched);
    END IF;
    RETURN (answer, q.durable, q.mail, q.dirty AND q.address IS NULL)::dlock.outcome;
END $$;

-- Ends a request that has changed a holder.
CREATE OR REPLACE FUNCTION dlock.hand_over(r dlock.request, answer text, durable boolean) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    q dlock.queue := dlock.load(r);
BEGIN
    q.changed := true;
    q.durable := durable;
    RETURN dlock.save(r, dlock.serve(r, q, false), answer);
END $$;

-- REQUESTS THAT READ

CREATE OR REPLACE FUNCTION dlock.guarded(owner uuid) RETURNS boolean LANGUAGE sql
RETURN CASE WHEN pg_catalog.pg_try_advisory_lock(1684827954, pg_catalog.uuid_hash(owner))
            THEN NOT pg_catalog.pg_advisory_unlock(1684827954, pg_catalog.uuid_hash(owner)) ELSE true END;

-- A claim as one word: owner,mode,token,milliseconds left,held since,host,pid,label,asked. A hyphen is null.
-- With `guards`, a holder that only its guard keeps also has the server process of that transaction.
CREATE OR REPLACE FUNCTION dlock.describe(c dlock.claims, now bigint, guards boolean) RETURNS text
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    lease pg_catalog.text;
    process int;
BEGIN
    IF NOT c.held THEN
        lease := '-,-,-';
    ELSIF c.expires > now THEN
        lease := concat_ws(',', c.rank, (c.expires - now + 999) / 1000, c.since);
    ELSE
        -- It is worth another check soon.
        lease := concat_ws(',', c.rank, 250, '-');
        SELECT min(pid) INTO process FROM pg_locks
         WHERE guards AND locktype = 'advisory' AND mode = 'ShareLock' AND objsubid = 2 AND classid = 1684827954
           AND objid::bigint = uuid_hash(c.owner)::bigint & 4294967295;
    END IF;
    RETURN concat_ws(',', c.owner, greatest(c.mode, -1), lease,
        coalesce(encode(c.host, 'hex'), '-'), coalesce(c.pid::text, '-'), coalesce(encode(c.label, 'hex'), '-'),
        coalesce(c.asked::text, '-'), process);
END $$;

CREATE OR REPLACE FUNCTION dlock.holders(r dlock.request, q dlock.queue, most int) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN nullif(array_to_string(ARRAY(
        SELECT dlock.describe(c, r.now, r.guards) FROM dlock.holding(r.name, q.oldest, q.tokens) c
         WHERE expires > r.now OR dlock.guarded(owner) ORDER BY rank LIMIT most), ' '), '');
END $$;

-- The places of the waiters ahead of a place, at most 256.
CREATE OR REPLACE FUNCTION dlock.places(r dlock.request, q dlock.queue, place bigint) RETURNS bigint[]
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF NOT q.waiting THEN RETURN '{}'; END IF;
    RETURN ARRAY(SELECT rank FROM dlock.claims WHERE name = r.name AND NOT held AND rank >= q.front
                    AND rank < coalesce(place, 9223372036854775807) ORDER BY rank LIMIT 256);
END $$;

-- How many waiters are ahead of a place, and some of the holders.
CREATE OR REPLACE FUNCTION dlock.contention(r dlock.request, q dlock.queue, place bigint) RETURNS text LANGUAGE sql AS
$$ SELECT pg_catalog.concat_ws(' ', pg_catalog.cardinality(dlock.places(r, q, place)), dlock.holders(r, q, 16)) $$;

-- The holders of a name, then its waiters, at most 10,000 of each. One snapshot, so that a hand-over hides no claim.
CREATE OR REPLACE FUNCTION dlock.status(r dlock.request) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN (SELECT nullif(array_to_string(
                ARRAY(SELECT dlock.describe(c, r.now, r.guards) FROM dlock.claims c
                       WHERE c.name = r.name AND held AND rank >= n.oldest AND (expires > r.now OR dlock.guarded(owner))
                       ORDER BY rank LIMIT 10000)
             || ARRAY(SELECT dlock.describe(c, r.now, r.guards) FROM dlock.claims c
                       WHERE c.name = r.name AND NOT held AND rank >= n.front
                         AND dlock.alive(r, expires, client, presence)
                       ORDER BY rank LIMIT 10000), ' '), '')
              FROM dlock.names n WHERE name = r.name ORDER BY era DESC LIMIT 1);
END $$;

-- The status, and one message at the next change of the holders within r.ms. With r.tables it adds their mark.
CREATE OR REPLACE FUNCTION dlock.watch(r dlock.request) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    q dlock.queue := dlock.read(r.name, r.now, 1);
    seen pg_catalog.text;
BEGIN
    INSERT INTO dlock.watchers VALUES (r.name, r.client, r.presence, r.now + r.ms * 1000)
        ON CONFLICT (name, client) DO UPDATE SET presence = excluded.presence, expires = excluded.expires;
    UPDATE dlock.claims SET alone = false WHERE name = r.name AND held AND rank >= q.oldest AND alone;
    q.dirty := NOT q.watched;
    q.watched := true;
    IF r.tables IS NOT NULL THEN seen := concat('seen ', dlock.tables()); END IF;
    RETURN dlock.save(r, q, concat_ws(' ', 'status', dlock.status(r), seen));
END $$;

-- A page of the names after r.name, each followed by its status. The last page is empty.
CREATE OR REPLACE FUNCTION dlock.list(r dlock.request) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    page pg_catalog.text := 'list';
BEGIN
    WHILE octet_length(page) < 50000 LOOP
        SELECT name INTO r.name FROM dlock.claims WHERE name > coalesce(r.name, '') ORDER BY name LIMIT 1;
        EXIT WHEN NOT FOUND;
        page := concat_ws(' ', page, encode(r.name, 'hex'), dlock.status(r));
    END LOOP;
    RETURN page;
END $$;

-- REQUESTS THAT WRITE. Each names its owner, so a retry changes nothing more.
-- `(...) IS TRUE` keeps the planner on the index of owners.

-- An acquire whose claim the server has, or once had.
CREATE OR REPLACE FUNCTION dlock.acquire_again(r dlock.request, q dlock.queue) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    c pg_catalog.record;
BEGIN
    q := dlock.serve(r, dlock.confirm(r, q), false);
    SELECT held, rank, expires INTO c FROM dlock.claims WHERE owner = r.owner;
    RETURN dlock.save(r, q, CASE WHEN c.held AND c.expires > r.now THEN concat('granted ', c.rank)
        WHEN r.wait THEN concat_ws(' ', 'queued', c.rank, dlock.next_check(r, q, r.mode) - r.now,
                                   dlock.contention(r, q, c.rank))
        ELSE 'busy ' || dlock.contention(r, q, c.rank) END);
END $$;

CREATE OR REPLACE FUNCTION dlock.acquire(r dlock.request) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    q dlock.queue := dlock.read(r.name, r.now, 256);
    longer dlock.queue;
    holders pg_catalog.text;
    o dlock.outcome;
BEGIN
    -- Behind a live exclusive holder no waiter can be served, and the insert detects a retry.
    IF q.mode = 0 AND q.first_end > r.now AND r.wait AND r.place IS NULL THEN
        holders := dlock.describe(q.holder, r.now, false);
    ELSE
        IF q.holders > 0 OR q.waiting THEN
            IF dlock.is_outdated(q, r.now) THEN q := dlock.expire(r, q); END IF;
            PERFORM FROM dlock.claims WHERE owner = r.owner;
            IF FOUND OR r.place IS NOT NULL AND (q.holders > 0 OR q.waiting) THEN
                RETURN dlock.acquire_again(r, q);
            END IF;
            IF q.waiting THEN q := dlock.serve(r, q, false); END IF;
        END IF;
        IF NOT q.waiting AND dlock.admits(q, r.mode) THEN
            q := dlock.admit(q, r.mode, r.now, r.now + r.ms * 1000);
            INSERT INTO dlock.claims (owner, name, held, rank, mode, ttl, expires, since, alone, deferred,
                                      client, presence, nonce, host, pid, label, asked)
            VALUES (r.owner, r.name, true, q.token, r.mode, r.ms * 1000, r.now + r.ms * 1000, r.now, true, false,
                    r.client, r.presence, NULL, r.host, r.pid, r.label, r.asked);
            RETURN dlock.save(r, q, concat('granted ', q.token));
        ELSIF r.mode > 0 AND q.mode > 0 AND q.mode <> r.mode THEN
            RETURN dlock.save(r, q, concat('limit ', q.mode));
        ELSIF r.wait IS NOT TRUE THEN
            RETURN dlock.save(r, q, 'busy ' || dlock.contention(r, q, NULL));
        END IF;
        IF q.changed OR q.places[1] <> q.front OR NOT q.waiting THEN q.places := dlock.places(r, q, NULL); END IF;
        holders := dlock.holders(r, q, 16);
    END IF;

    r.place := greatest(r.now, q.front, q.places[cardinality(q.places)] + 1);
    IF cardinality(q.places) = 256 THEN
        SELECT greatest(r.place, rank + 1) INTO r.place FROM dlock.claims
         WHERE name = r.name AND NOT held AND rank >= q.front ORDER BY rank DESC LIMIT 1;
    END IF;
    longer := dlock.enqueue(r, q);
    IF longer.token IS NULL THEN RETURN dlock.acquire_again(r, q); END IF;
    o.answer := concat_ws(' ', 'queued', r.place, dlock.next_check(r, q, r.mode) - r.now, cardinality(q.places),
                          holders);
    IF longer.dirty OR longer.changed OR longer.mail IS NOT NULL THEN RETURN dlock.save(r, longer, o.answer); END IF;
    RETURN o;
END $$;

-- A mark that changes when the claims are truncated, dropped or restored, and in a copy of the database.
-- VACUUM FULL, a failover and an upgrade of the schema keep it.
CREATE OR REPLACE FUNCTION dlock.tables() RETURNS bigint
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    claims constant pg_catalog.oid := 'dlock.claims'::regclass;
    -- From the path of the table's file, since a server may hide pg_database.
    database constant pg_catalog.text := split_part(pg_relation_filepath(claims), '/', -2);
    last_truncation constant bigint := coalesce((SELECT truncated FROM dlock.meta WHERE one), 0);
BEGIN
    RETURN hashtextextended(concat_ws(' ', database, claims, last_truncation) COLLATE "C", 0) & 9223372036854775807;
END $$;

-- Whether a client has seen other tables. Until version 3 the mark was the number of the table's file. Clients of
-- 0.3.0 still begin with that, and so do those that were connected during the upgrade.
CREATE OR REPLACE FUNCTION dlock.is_replaced(seen bigint, mark bigint) RETURNS boolean
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN seen NOT IN (mark, pg_relation_filenode('dlock.claims')::bigint);
END $$;

-- Whether the server may have forgotten a holder that the client of w has seen.
-- A snapshot of the server keeps the mark. But the last token of a name only falls if a grant was lost.
CREATE OR REPLACE FUNCTION dlock.has_forgotten(w dlock.request, mark bigint, last_token bigint) RETURNS boolean
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN (dlock.is_replaced(w.tables, mark) OR w.token > last_token) IS TRUE;
END $$;

-- The waiter w has seen a holder that the server has forgotten. That holder runs until it notices its loss, so a
-- placeholder keeps the name for the lease that the waiter last saw, at most ten minutes.
-- The placeholder is exclusive, also beside holders that are left. So no later holder joins them.
CREATE OR REPLACE FUNCTION dlock.replace_holder(w dlock.request, q dlock.queue) RETURNS dlock.queue
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    lease constant bigint := least(w.lease, 600000) * 1000;
    placeholder constant pg_catalog.bytea := 'a holder from before the tables were replaced';
BEGIN
    PERFORM FROM dlock.claims WHERE owner = w.owner AND expires > w.now;
    IF FOUND THEN RETURN q; END IF;
    IF q.holders > 0 THEN
        -- These may be from a dump, and end too early.
        UPDATE dlock.claims SET expires = greatest(expires, w.now + lease), alone = false
         WHERE name = w.name AND held AND rank >= q.oldest AND expires > w.now;
        q.last_end := greatest(q.last_end, w.now + lease);
        -- That is enough for the very holder that the waiter saw, and for another waiter's placeholder.
        PERFORM FROM dlock.claims
          WHERE name = w.name AND held AND rank >= q.oldest AND expires > w.now AND mode = 0
            AND (rank = w.token OR deferred AND label = placeholder);
        IF FOUND THEN RETURN q; END IF;
    END IF;
    q := dlock.admit(q, 0, w.now, w.now + lease);
    INSERT INTO dlock.claims (owner, name, held, rank, mode, ttl, expires, since, alone, deferred, label)
    VALUES (gen_random_uuid(), w.name, true, q.token, 0, lease, w.now + lease, w.now, false, true, placeholder);
    RETURN q;
END $$;

-- The same for a client that has watched the name instead of queueing for it. Returns whether a holder was lost.
CREATE OR REPLACE FUNCTION dlock.replace_watched_holder(r dlock.request) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    q dlock.queue := dlock.read(r.name, r.now, 1);
BEGIN
    IF NOT dlock.has_forgotten(r, dlock.tables(), q.token) THEN RETURN false; END IF;
    q := dlock.replace_holder(r, dlock.load(r));
    -- Nothing has become free, so watchers need no message.
    q.changed := false;
    PERFORM dlock.save(r, q, NULL);
    RETURN true;
END $$;

-- Confirms r.waiters. Answers with the time to the next check, and for each waiter: how many are ahead, or = and
-- its token. With r.tables and r.token it adds what the next heartbeat needs for dlock.replace_holder.
CREATE OR REPLACE FUNCTION dlock.heartbeat(r dlock.request) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    q dlock.queue := dlock.load(r);
    mark constant bigint := dlock.tables();
    last_token constant bigint := q.token;
    waiters pg_catalog.jsonb := r.waiters;
    w dlock.request;
    owners pg_catalog.uuid[];
    places bigint[];
    must_pause boolean := false;
    answer pg_catalog.text;
BEGIN
    r.waiters := NULL;
    FOR i IN 0 .. jsonb_array_length(waiters) - 1 LOOP
        w := dlock.parse(r, waiters -> i);
        IF w.lease > 0 AND dlock.has_forgotten(w, mark, last_token) THEN
            q := dlock.replace_holder(w, q);
        END IF;
        must_pause := must_pause OR dlock.returns_early(w, q);
        q := dlock.confirm(w, q);
        owners := owners || w.owner;
        r.place := greatest(r.place, w.place);
    END LOOP;
    IF must_pause THEN q := dlock.begin_pause(r, q); END IF;
    q := dlock.serve(r, q, false);

    places := dlock.places(r, q, r.place);
    IF places[1] <= 0 THEN
        -- In a pause only live waiters count, so that the first of them checks at its end.
        places := ARRAY(SELECT rank FROM dlock.claims WHERE name = r.name AND NOT held AND rank = ANY (places)
                           AND dlock.alive(r, expires, client, presence) ORDER BY rank);
    END IF;
    answer := concat('places ', dlock.next_check(r, q, q.mode) - r.now);
    FOREACH w.owner IN ARRAY owners LOOP
        SELECT answer || CASE WHEN held AND expires > r.now THEN concat(' =', rank)
                              ELSE concat(' ', width_bucket(rank - 1, places)) END
          INTO answer FROM dlock.claims WHERE owner = w.owner;
    END LOOP;
    IF r.tables IS NOT NULL THEN
        answer := concat_ws(' ', answer, 'seen', mark, greatest(q.last_end - r.now, 0),
                            CASE WHEN r.token IS NOT NULL THEN q.token END);
    END IF;
    RETURN dlock.save(r, q, answer);
END $$;

-- Ends a release, and first tells the holder's client if that is not the caller: a step may still run there.
CREATE OR REPLACE FUNCTION dlock.hand_over_from(r dlock.request, client bigint, presence bigint, answer text,
                                                durable boolean) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    o dlock.outcome := dlock.hand_over(r, answer, durable);
BEGIN
    IF client IS DISTINCT FROM r.client THEN
        o.mail := dlock.tell(r, client, presence, concat('ended ', r.owner)) || o.mail;
    END IF;
    RETURN o;
END $$;

-- Releases a holder, at once or after r.ms, or withdraws a waiter.
CREATE OR REPLACE FUNCTION dlock.release(r dlock.request) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    c pg_catalog.record;
    q dlock.queue;
    o dlock.outcome;
BEGIN
    IF r.ms IS NOT NULL THEN
        -- A retry may shorten the time, and never extends it.
        UPDATE dlock.claims SET expires = least(r.now + r.ms * 1000, CASE WHEN deferred THEN expires END),
                                deferred = true, client = NULL, presence = NULL
         WHERE owner = r.owner AND (name = r.name AND held) IS TRUE AND expires > r.now;
        IF FOUND THEN RETURN dlock.hand_over(r, 'released', true); END IF;
    END IF;

    DELETE FROM dlock.claims
     WHERE ctid = (SELECT ctid FROM dlock.claims
                    WHERE owner = r.owner AND (name = r.name) IS TRUE FOR UPDATE SKIP LOCKED)
    RETURNING held, rank, mode, expires, alone, client, presence INTO c;
    IF NOT FOUND THEN
        -- If the claim is there, a guard has locked it. It ends now, and stays in the way until the guard ends.
        UPDATE dlock.claims SET expires = 0, since = r.now
         WHERE owner = r.owner AND (name = r.name) IS TRUE AND expires > r.now
        RETURNING held, rank, mode, expires, alone, client, presence INTO c;
        o.answer := 'unknown';
        IF NOT FOUND THEN RETURN o; END IF;
        RETURN dlock.hand_over_from(r, c.client, c.presence, 'released', true);
    END IF;

    IF NOT c.held THEN
        q := dlock.load(r);
        o.answer := 'withdrawn ' || dlock.contention(r, q, c.rank);
        RETURN dlock.save(r, dlock.serve(r, q, true), o.answer);
    END IF;
    o.answer := CASE WHEN c.expires > r.now THEN 'released' ELSE 'unknown' END;
    -- A crash may undo a release that is not durable. It must not bring a long lease back.
    o.durable := c.expires - r.now > 60000000;
    IF c.client IS DISTINCT FROM r.client THEN
        RETURN dlock.hand_over_from(r, c.client, c.presence, o.answer, o.durable);
    END IF;
    IF c.alone THEN RETURN o; END IF;
    IF c.mode = 0 THEN
        -- Unless a placeholder has drawn a later token, it was the only holder, so the name says all.
        SELECT ctid, token, oldest, front, watched, 0::bigint, true, true, o.durable
          INTO q.address, q.token, q.oldest, q.front, q.watched, q.holders, q.waiting, q.changed, q.durable
          FROM dlock.names WHERE name = r.name ORDER BY era DESC LIMIT 1;
        IF q.token = c.rank THEN RETURN dlock.save(r, dlock.serve(r, q, false), o.answer); END IF;
    END IF;
    RETURN dlock.hand_over(r, o.answer, o.durable);
END $$;

-- Extends a lease by r.ms, or only checks it. From now on its messages go to the caller, if that is a client.
CREATE OR REPLACE FUNCTION dlock.renew(r dlock.request) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    is_alone boolean;
    front bigint;
    o dlock.outcome;
BEGIN
    UPDATE dlock.claims SET expires = coalesce(r.now + r.ms * 1000, expires), ttl = coalesce(r.ms * 1000, ttl),
                            client = coalesce(r.client, client),
                            presence = CASE WHEN r.client IS NULL THEN presence ELSE r.presence END
     WHERE owner = r.owner AND (name = r.name AND held) IS TRUE AND expires > r.now AND NOT deferred
    RETURNING alone INTO is_alone;
    o.answer := CASE WHEN FOUND THEN 'held' ELSE 'lost' END;
    o.durable := FOUND AND r.ms IS NOT NULL;
    IF NOT FOUND THEN
        -- A new primary may know the holder as a waiter, and would grant it a lock that it never releases.
        DELETE FROM dlock.claims WHERE owner = r.owner AND (name = r.name AND NOT held) IS TRUE;
        IF dlock.is_replaced(r.tables, dlock.tables()) THEN o.answer := 'replaced'; END IF;
    ELSIF NOT is_alone THEN
        SELECT n.front INTO front FROM dlock.names n WHERE name = r.name ORDER BY era DESC LIMIT 1;
        PERFORM FROM dlock.claims
          WHERE name = r.name AND NOT held AND rank >= front AND dlock.alive(r, expires, client, presence) LIMIT 1;
        IF FOUND THEN o.answer := 'awaited'; END IF;
    END IF;
    RETURN o;
END $$;

-- Turns the writer into a reader, or the only reader into the writer.
CREATE OR REPLACE FUNCTION dlock.change_mode(r dlock.request) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    c pg_catalog.record;
    q dlock.queue;
    o dlock.outcome;
BEGIN
    SELECT rank, mode, expires INTO c FROM dlock.claims
     WHERE owner = r.owner AND (name = r.name AND held) IS TRUE AND expires > r.now AND NOT deferred;
    IF NOT FOUND OR c.mode > 0 OR r.mode > 0 THEN
        o.answer := CASE WHEN FOUND THEN 'refused' ELSE 'lost' END;
        RETURN o;
    ELSIF r.mode = -1 OR c.mode = 0 THEN
        UPDATE dlock.claims SET mode = CASE WHEN r.mode = -1 AND mode = 0 THEN -2 ELSE mode END WHERE owner = r.owner;
        RETURN dlock.hand_over(r, concat('changed ', c.rank), true);
    END IF;

    q := dlock.serve(r, dlock.load(r), false);
    IF q.holders > 1 OR q.waiting THEN RETURN dlock.save(r, q, 'refused'); END IF;
    q.holders := 0;
    q := dlock.admit(q, 0, r.now, c.expires);
    UPDATE dlock.claims SET mode = 0, rank = q.token WHERE owner = r.owner;
    RETURN dlock.save(r, q, concat('changed ', q.token));
END $$;

-- Ends all holders, or the one with r.owner or r.token.
CREATE OR REPLACE FUNCTION dlock.force(r dlock.request) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    q dlock.queue := dlock.read(r.name, r.now, 1);
    c dlock.claims;
    taken pg_catalog.text[];
    mail pg_catalog.text[];
    o dlock.outcome;
BEGIN
    FOR c IN SELECT * FROM dlock.claims WHERE name = r.name AND held AND rank >= q.oldest AND expires > r.now
                AND owner = coalesce(r.owner, owner) AND rank = coalesce(r.token, rank) ORDER BY rank LOOP
        UPDATE dlock.claims SET expires = 0, since = r.now WHERE owner = c.owner;
        taken := taken || dlock.describe(c, r.now, false);
        mail := mail || dlock.tell(r, c.client, c.presence, concat('revoked ', c.owner));
    END LOOP;
    IF taken IS NULL THEN
        o.answer := coalesce('spared ' || dlock.holders(r, q, 16), 'forced');
    ELSE
        o := dlock.hand_over(r, 'forced ' || array_to_string(taken[:10000], ' '), true);
        o.mail := mail || o.mail;
    END IF;
    RETURN o;
END $$;

CREATE OR REPLACE FUNCTION dlock.write_note(r dlock.request) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    INSERT INTO dlock.notes
    SELECT r.name, r.note, r.now + r.ms * 1000 FROM dlock.claims
     WHERE owner = r.owner AND (name = r.name AND held) IS TRUE AND expires > r.now AND mode = 0
        ON CONFLICT (name) DO UPDATE SET note = excluded.note, expires = excluded.expires;
    RETURN (CASE WHEN FOUND THEN 'written' ELSE 'lost' END, FOUND, NULL, false)::dlock.outcome;
END $$;

-- THE COMMON CASES OF A BATCH, in one statement each, since most of a request's time is the start of its statements.
-- They do what dlock.acquire and dlock.release would do, and return the positions of the requests they served.

-- The requests whose name occurs once, so that their order does not matter.
CREATE OR REPLACE FUNCTION dlock.independent(batch dlock.request[], wanted text) RETURNS SETOF int
LANGUAGE sql IMMUTABLE AS $$
    SELECT pg_catalog.min(ordinality)::int FROM pg_catalog.unnest(batch) WITH ORDINALITY GROUP BY name
    HAVING pg_catalog.count(*) OPERATOR(pg_catalog.=) 1 AND pg_catalog.bool_and(op OPERATOR(pg_catalog.=) wanted)
$$;

-- Grants known names that have no holder, waiter or watcher, unless the client has seen a holder.
CREATE OR REPLACE FUNCTION dlock.acquire_free(batch dlock.request[], t bigint) RETURNS TABLE (i int, answer text)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN QUERY
    WITH free AS MATERIALIZED (
        SELECT k, batch[k] AS r, n.ctid AS row, greatest(n.token + 1, t) AS next
          FROM dlock.independent(batch, 'acquire') k,
               LATERAL (SELECT ctid, * FROM dlock.names WHERE name = batch[k].name ORDER BY era DESC LIMIT 1) n
         -- OFFSET keeps these from becoming joins that read all claims.
         WHERE NOT EXISTS (SELECT FROM dlock.claims WHERE name = n.name AND held AND rank >= n.oldest OFFSET 0)
           AND NOT EXISTS (SELECT FROM dlock.claims WHERE name = n.name AND NOT held AND rank >= n.front OFFSET 0)
           AND NOT watched AND batch[k].lease IS NULL
    ), counted AS (
        UPDATE dlock.names SET era = next >> 18, token = next, oldest = next, front = greatest(front, t), tokens = NULL
          FROM free WHERE ctid = free.row
    ), claimed AS (
        INSERT INTO dlock.claims (owner, name, held, rank, mode, ttl, expires, since, alone, deferred,
                                  client, presence, nonce, host, pid, label, asked)
        SELECT (r).owner, (r).name, true, next, (r).mode, (r).ms * 1000, t + (r).ms * 1000, t, true, false,
               (r).client, (r).presence, NULL, (r).host, (r).pid, (r).label, (r).asked FROM free
    )
    SELECT k, concat('granted ', next) FROM free;
END $$;

-- Releases the caller's holders that have no waiter, watcher or guard, and whose release need not be durable.
CREATE OR REPLACE FUNCTION dlock.release_alone(batch dlock.request[], t bigint) RETURNS SETOF int
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN QUERY
    WITH ended AS MATERIALIZED (
        SELECT k, c.ctid AS row
          FROM dlock.independent(batch, 'release') k,
               LATERAL (SELECT ctid FROM dlock.claims
                         WHERE owner = batch[k].owner AND (name = batch[k].name) IS TRUE AND batch[k].ms IS NULL
                           AND client IS NOT DISTINCT FROM batch[k].client
                           AND alone AND expires - t BETWEEN 1 AND 60000000 FOR UPDATE SKIP LOCKED) c
    )
    DELETE FROM dlock.claims USING ended WHERE ctid = ended.row RETURNING k;
END $$;

-- THE SWEEP. It visits the next 256 names, and removes those that are idle. It waits for nothing.

CREATE OR REPLACE FUNCTION dlock.sweep() RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    t bigint := dlock.now();
    m dlock.meta;
    n dlock.names;
BEGIN
    IF NOT pg_try_advisory_xact_lock(1684827952, 1) THEN RETURN; END IF;
    SELECT * INTO m FROM dlock.meta WHERE one FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN RETURN; END IF;

    n.name := coalesce(m.swept_name, decode(repeat('ff', 1025), 'hex'));
    FOR i IN 1 .. 256 LOOP
        -- Downwards, since the live row of a name is its last one.
        SELECT * INTO n FROM dlock.names WHERE name < n.name ORDER BY name DESC, era DESC LIMIT 1;
        EXIT WHEN NOT FOUND;
        CONTINUE WHEN abs(t - n.token) < 10000000;
        CONTINUE WHEN EXISTS (SELECT FROM dlock.claims
                               WHERE name = n.name AND held AND rank >= n.oldest AND expires > t);
        CONTINUE WHEN NOT pg_try_advisory_xact_lock(1684827953, dlock.hash(n.name));
        DELETE FROM dlock.claims WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM dlock.claims WHERE name = n.name AND expires <= t FOR UPDATE SKIP LOCKED));
        DELETE FROM dlock.names WHERE name = n.name AND token = n.token
           AND NOT EXISTS (SELECT FROM dlock.claims WHERE name = n.name)
           AND NOT EXISTS (SELECT FROM dlock.watchers WHERE name = n.name);
        IF FOUND THEN m.swept_token := greatest(m.swept_token, n.token); END IF;
    END LOOP;
    UPDATE dlock.meta SET swept_token = m.swept_token, swept_name = n.name
     WHERE one AND (swept_token, swept_name) IS DISTINCT FROM (m.swept_token, n.name);

    DELETE FROM dlock.notes WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM dlock.notes WHERE expires <= t LIMIT 1000 FOR UPDATE SKIP LOCKED));
    DELETE FROM dlock.watchers WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM dlock.watchers WHERE expires <= t LIMIT 1000 FOR UPDATE SKIP LOCKED));
    DELETE FROM dlock.mail WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM dlock.mail WHERE expires <= t LIMIT 1000 FOR UPDATE SKIP LOCKED));
    DELETE FROM dlock.clients WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM dlock.clients WHERE expires <= t LIMIT 1000 FOR UPDATE SKIP LOCKED));
END $$;

-- THE ENTRANCE

CREATE OR REPLACE FUNCTION dlock.hash(name bytea) RETURNS int LANGUAGE sql IMMUTABLE
RETURN pg_catalog.hashtext(pg_catalog.encode(name, 'hex') COLLATE "C");

-- Checks the bounds here, since a table prepares its constraints anew for each statement.
CREATE OR REPLACE FUNCTION dlock.parse(defaults dlock.request, fields jsonb) RETURNS dlock.request
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    r dlock.request := jsonb_populate_record(defaults, fields);
BEGIN
    IF length(r.name) NOT BETWEEN 1 AND 1024 OR length(r.label) > 1024 OR length(r.host) > 255 OR r.mode < -1
       OR r.ms NOT BETWEEN 1 AND 315360000000 THEN
        RAISE 'dlock: a name, label, host, mode or time is out of range' USING ERRCODE = 'invalid_parameter_value';
    END IF;
    RETURN r;
END $$;

-- Whether this server process has served another client, as behind a pooler in transaction mode.
CREATE OR REPLACE FUNCTION dlock.is_shared(client bigint) RETURNS boolean LANGUAGE sql
RETURN pg_catalog.set_config('dlock_seen.client',
    CASE WHEN pg_catalog.current_setting('dlock_seen.client', true) NOT IN ('', client::text) THEN 'several'
         ELSE client::text END, false) = 'several';

-- The connections in use and their limit: of the server, the database or the role, whichever is the fullest.
CREATE OR REPLACE FUNCTION dlock.connections() RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN (WITH backends AS (SELECT datid, usesysid FROM pg_stat_get_activity(NULL)
                               WHERE datid IS NOT NULL AND usesysid IS NOT NULL),
                 limits (used, most) AS (
                SELECT count(*), current_setting('max_connections')::int
                                 - current_setting('superuser_reserved_connections')::int
                                 - coalesce(current_setting('reserved_connections', true)::int, 0) FROM backends
                 UNION ALL SELECT (SELECT count(*) FROM backends WHERE datid = oid), datconnlimit
                             FROM pg_database WHERE datname = current_database()
                 UNION ALL SELECT (SELECT count(*) FROM backends WHERE usesysid = oid), rolconnlimit
                             FROM pg_roles WHERE rolname = session_user)
            SELECT concat_ws(' ', 'connections', used, most) FROM limits WHERE most > 0
             ORDER BY used::float8 / most DESC LIMIT 1);
EXCEPTION WHEN insufficient_privilege THEN
    RETURN 'refused';
END $$;

-- The requests that need no queue.
CREATE OR REPLACE FUNCTION dlock.other(r dlock.request, epoch bigint) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    o dlock.outcome;
BEGIN
    o.answer := 'ok';
    CASE r.op
    WHEN 'mail' THEN
        WITH taken AS (DELETE FROM dlock.mail WHERE client = r.client RETURNING message)
        SELECT array_agg(concat(r.client, ' ', message)) INTO o.mail FROM taken;
        PERFORM dlock.is_shared(r.client);
    WHEN 'status' THEN
        o.answer := concat_ws(' ', 'status', dlock.status(r));
    WHEN 'list' THEN
        o.answer := dlock.list(r);
    WHEN 'note' THEN
        o.answer := concat_ws(' ', 'note', r.now,
                              (SELECT encode(note, 'hex') FROM dlock.notes WHERE name = r.name AND expires > r.now));
    WHEN 'reconnect' THEN
        INSERT INTO dlock.clients VALUES (r.client, other.epoch, r.now + 86400000000)
            ON CONFLICT (client) DO UPDATE SET epoch = excluded.epoch, expires = excluded.expires;
    WHEN 'park' THEN
        UPDATE dlock.claims SET presence = NULL, expires = greatest(expires, r.now + least(r.ms, 60000) * 1000)
         WHERE owner = r.owner AND (name = r.name AND NOT held) IS TRUE;
        IF NOT FOUND THEN o.answer := 'refused'; END IF;
    WHEN 'connections' THEN
        o.answer := CASE WHEN dlock.is_shared(r.client) THEN 'refused' ELSE dlock.connections() END;
    WHEN 'sweep' THEN
        PERFORM dlock.sweep();
    ELSE
        RAISE 'dlock: unknown request' USING ERRCODE = 'invalid_parameter_value';
    END CASE;
    RETURN o;
END $$;

-- Runs a batch. Only for dlock.run, which commits at once.
-- The settings keep a plan that was made for an empty table from scanning a bloated one.
CREATE OR REPLACE FUNCTION dlock.step(requests jsonb, caller bigint, caller_epoch bigint, presence bigint)
RETURNS dlock.outcome
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET lock_timeout = '2s' SET jit = off SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off SET enable_bitmapscan = off
AS $$
DECLARE
    schema_version constant int := 7;  -- upgrades read this line
    size int := jsonb_array_length(requests);
    batch dlock.request[];
    served int;
    r dlock.request;
    o dlock.outcome;
    total dlock.outcome;
    litter int := size;
    status_bytes bigint := 0;
    lines pg_catalog.text[];
    message pg_catalog.text;
    ignored pg_catalog.text;  -- an assignment is several times faster than PERFORM
BEGIN
    IF size NOT BETWEEN 1 AND 64 OR current_setting('transaction_isolation') <> 'read committed' THEN
        RAISE 'dlock: call dlock.run, with 1 to 64 requests' USING ERRCODE = 'DL002';
    END IF;
    ignored := pg_advisory_xact_lock(1684827955, hashint8(caller));
    -- An upgrade pauses steps here, before they call another routine.
    PERFORM FROM dlock.clients WHERE client = caller AND epoch > caller_epoch;
    IF FOUND THEN RAISE 'dlock: the client has replaced this connection' USING ERRCODE = 'DL003'; END IF;

    r.mode := 0;
    r.client := caller;
    r.presence := presence;
    FOR i IN 1 .. size LOOP batch[i] := dlock.parse(r, requests -> (i - 1)); END LOOP;
    IF size > 1 THEN
        -- In one order for all, so that batches never deadlock.
        PERFORM pg_advisory_xact_lock(1684827953, key)
           FROM (SELECT dlock.hash(name) FROM unnest(batch) WHERE op NOT IN ('status', 'list') ORDER BY 1) k (key);
    ELSIF batch[1].op NOT IN ('status', 'list') THEN
        ignored := pg_advisory_xact_lock(1684827953, dlock.hash(batch[1].name));
    END IF;

    IF size >= 8 THEN
        FOR served, message IN SELECT * FROM dlock.acquire_free(batch, dlock.now()) LOOP
            lines[served] := message;
            total.durable := true;
        END LOOP;
        FOR served IN SELECT dlock.release_alone(batch, dlock.now()) LOOP lines[served] := 'released'; END LOOP;
    END IF;
    FOR i IN 1 .. size LOOP
        CONTINUE WHEN lines[i] IS NOT NULL;
        r := batch[i];
        -- One status can have 55 MB. This keeps a second one out of the same answer.
        IF status_bytes > 250000 AND r.wait AND r.op IN ('status', 'watch') THEN
            lines[i] := 'postponed';
            CONTINUE;
        END IF;
        r.now := dlock.now();
        IF r.lease > 0 AND r.op IN ('acquire', 'watch') THEN
            IF dlock.replace_watched_holder(r) THEN total.durable := true; END IF;
        END IF;
        CASE r.op
            WHEN 'release' THEN o := dlock.release(r);
            WHEN 'acquire' THEN o := dlock.acquire(r);
            WHEN 'renew' THEN o := dlock.renew(r);
            WHEN 'heartbeat' THEN o := dlock.heartbeat(r);
            WHEN 'mode' THEN o := dlock.change_mode(r);
            WHEN 'force' THEN o := dlock.force(r);
            WHEN 'watch' THEN o := dlock.watch(r);
            WHEN 'write-note' THEN o := dlock.write_note(r);
            ELSE o := dlock.other(r, caller_epoch);
        END CASE;
        lines[i] := o.answer;
        IF r.op IN ('status', 'watch') THEN status_bytes := status_bytes + octet_length(o.answer); END IF;
        IF o.durable THEN total.durable := true; END IF;
        IF o.created THEN litter := litter + 8; END IF;
        CONTINUE WHEN o.mail IS NULL;
        FOREACH message IN ARRAY o.mail LOOP
            -- The caller's own messages follow its answers.
            IF split_part(message, ' ', 1)::bigint = caller THEN
                lines[greatest(size, array_upper(lines, 1)) + 1] := substr(message, strpos(message, ' ') + 1);
            ELSE
                total.mail := total.mail || message;
            END IF;
        END LOOP;
    END LOOP;
    total.answer := array_to_string(lines, E'\n', '');

    -- About two visits for each new name, and one expired row of each table for each request: so the sweep keeps up.
    IF random() * 1000 < litter THEN PERFORM dlock.sweep(); END IF;

    IF total.durable IS NOT TRUE THEN
        ignored := set_config('synchronous_commit', 'off', true);
    ELSE
        IF current_setting('synchronous_commit') IN ('off', 'local') THEN
            ignored := set_config('synchronous_commit', 'on', true);
        END IF;
        -- Only a warning says that the wait for a synchronous standby was cancelled.
        ignored := set_config('client_min_messages', 'warning', true);
    END IF;
    RETURN total;
END $$;

-- Runs a batch of requests, and answers with a line for each.
--
-- It commits by itself, so a stalled client never keeps a name's advisory lock. Messages leave after the commit, so
-- the global lock of NOTIFY never waits for a disk. A procedure that commits cannot have its own search path, so
-- this one qualifies every name.
CREATE OR REPLACE PROCEDURE dlock.run(requests jsonb, client bigint DEFAULT NULL, epoch bigint DEFAULT 0,
                                      presence bigint DEFAULT NULL, INOUT answers text DEFAULT NULL)
LANGUAGE plpgsql AS $$
DECLARE
    o dlock.outcome;
    timeout interval;
    elapsed interval;
    message pg_catalog.text;
    receiver pg_catalog.text;
    ignored pg_catalog.text;
BEGIN
    IF pg_catalog.current_setting('transaction_isolation') OPERATOR(pg_catalog.<>) 'read committed' THEN
        COMMIT;
        SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    END IF;
    o := dlock.step(requests, client, epoch, presence);
    COMMIT;
    answers := o.answer;
    IF o.mail IS NULL THEN RETURN; END IF;

    -- A statement timeout ends the wait for a synchronous standby with a warning, which only the caller sees.
    timeout := pg_catalog.current_setting('statement_timeout')::interval;
    elapsed := pg_catalog.clock_timestamp() OPERATOR(pg_catalog.-) pg_catalog.statement_timestamp();
    IF timeout OPERATOR(pg_catalog.>) '0' AND elapsed OPERATOR(pg_catalog.>=) timeout THEN
        RAISE 'dlock: the commit may not have reached the standby' USING ERRCODE = 'statement_completion_unknown';
    END IF;
    ignored := pg_catalog.set_config('synchronous_commit', 'off', true);
    FOREACH message IN ARRAY o.mail LOOP
        receiver := pg_catalog.split_part(message, ' ', 1);
        message := pg_catalog.substr(message, pg_catalog.length(receiver) OPERATOR(pg_catalog.+) 2);
        ignored := pg_catalog.pg_notify(pg_catalog.concat('dlock_', receiver), message);
    END LOOP;
END $$;

-- FOR APPLICATIONS AND OPERATORS

-- Bytes as text, with escapes if they are not UTF-8 or have control characters.
CREATE OR REPLACE FUNCTION dlock.readable(bytes bytea) RETURNS text
LANGUAGE plpgsql STABLE STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN CASE WHEN convert_from(bytes, 'UTF8') ~ E'[\\x01-\\x1f\\x7f-\\x9f]' THEN E'\\x' || encode(bytes, 'hex')
                ELSE convert_from(bytes, 'UTF8') END;
EXCEPTION WHEN character_not_in_repertoire OR untranslatable_character THEN
    RETURN E'\\x' || encode(bytes, 'hex');
END $$;

-- Raises DL001 unless the token holds the name, and keeps the name from being granted to another holder until the
-- caller's transaction ends. FOR KEY SHARE lets renewals pass, and blocks only the removal of the row.
CREATE OR REPLACE FUNCTION dlock.guard(lock_name bytea, token bigint) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $$
DECLARE
    c pg_catalog.record;
    idle interval := current_setting('idle_in_transaction_session_timeout');
BEGIN
    SELECT owner, ttl INTO c FROM dlock.claims
     WHERE name = lock_name AND held AND rank = token AND expires > dlock.now() AND NOT deferred FOR KEY SHARE;
    IF NOT FOUND THEN
        RAISE 'dlock: token % does not hold "%"', token, dlock.readable(lock_name)
            USING ERRCODE = 'DL001', HINT = 'The lock was lost or released. Roll back, and acquire it again.';
    END IF;
    PERFORM pg_try_advisory_xact_lock_shared(1684827954, uuid_hash(c.owner));
    -- A client that stops in the middle of its transaction must not keep the name forever.
    IF idle = '0' OR idle > c.ttl * interval '1 microsecond' THEN
        PERFORM set_config('idle_in_transaction_session_timeout', least(c.ttl / 1000, 2147483647)::text, true);
    END IF;
END $$;

CREATE OR REPLACE FUNCTION dlock.guard(lock_name text, token bigint) RETURNS void LANGUAGE sql AS
$$ SELECT dlock.guard(pg_catalog.convert_to(lock_name, 'UTF8'), token) $$;

-- Holders and waiters. It shows no owners, since an owner is the right to renew and release.
CREATE OR REPLACE VIEW dlock.locks AS
WITH advisory AS MATERIALIZED (
    SELECT pid, classid::bigint AS high, objid::bigint AS low, objsubid, mode
      FROM pg_catalog.pg_locks WHERE locktype = 'advisory' AND granted
), guards AS (
    SELECT low, pg_catalog.array_agg(pid) AS pids FROM advisory
     WHERE objsubid = 2 AND high = 1684827954 AND mode = 'ShareLock' GROUP BY low
)
SELECT dlock.readable(c.name) AS name,
       CASE WHEN NOT held THEN 'waits' WHEN expires > dlock.now() THEN 'holds' ELSE 'guarded' END AS state,
       CASE WHEN c.mode = 0 THEN 'exclusive' WHEN c.mode < 0 THEN 'shared' ELSE c.mode::text || ' permits' END AS mode,
       CASE WHEN held THEN rank END AS token,
       CASE WHEN NOT held THEN pg_catalog.row_number() OVER (PARTITION BY c.name, held ORDER BY rank) END AS place,
       dlock.readable(host) AS host,
       c.pid,
       dlock.readable(label) AS label,
       pg_catalog.to_timestamp(since::numeric / 1e6) AS since,
       CASE WHEN held AND expires > 0 THEN pg_catalog.to_timestamp(expires::numeric / 1e6) END AS expires,
       p.pid AS backend,
       g.pids AS guarded_by
  FROM dlock.claims c
  LEFT JOIN advisory p ON p.objsubid = 1 AND p.mode = 'ExclusiveLock' AND (p.high << 32 | p.low) = c.presence
  LEFT JOIN guards g ON held AND g.low = pg_catalog.uuid_hash(owner)::bigint & 4294967295
 WHERE g.pids IS NOT NULL
    OR expires > dlock.now() AND ttl > 0
       AND (held OR presence IS NULL OR p.pid IS NOT NULL OR pg_catalog.pg_is_in_recovery())
 ORDER BY c.name, held DESC, rank;

-- THE ROW OF META. It may be missing, as after a dump without data. But clients of 0.2.0 need it, and need a table.

CREATE OR REPLACE FUNCTION dlock.restore_meta() RETURNS void LANGUAGE sql AS
$$ INSERT INTO dlock.meta VALUES (true, 7, 1, 0, NULL) ON CONFLICT (one) DO NOTHING $$;

-- Restores the row after a TRUNCATE, and records the time. Merges a second row, from a publisher or a dump, which
-- would be a duplicate key.
CREATE OR REPLACE FUNCTION dlock.keep_meta() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF TG_OP = 'TRUNCATE' THEN
        PERFORM dlock.restore_meta();
        UPDATE dlock.meta SET truncated = dlock.now() WHERE one;
    ELSE
        UPDATE dlock.meta SET swept_token = greatest(swept_token, NEW.swept_token) WHERE one;
        IF NOT FOUND THEN RETURN NEW; END IF;
    END IF;
    RETURN NULL;
END $$;

CREATE OR REPLACE TRIGGER truncated AFTER TRUNCATE ON dlock.meta EXECUTE FUNCTION dlock.keep_meta();
CREATE OR REPLACE TRIGGER truncated AFTER TRUNCATE ON dlock.claims EXECUTE FUNCTION dlock.keep_meta();
CREATE OR REPLACE TRIGGER copied BEFORE INSERT ON dlock.meta FOR EACH ROW EXECUTE FUNCTION dlock.keep_meta();
ALTER TABLE dlock.meta ENABLE ALWAYS TRIGGER copied;

PERFORM dlock.restore_meta();
UPDATE dlock.meta SET version = 7 WHERE one;

-- Replaced routines keep their grants. New ones are private.
FOR new_routine IN SELECT oid FROM pg_catalog.pg_proc
                    WHERE pronamespace = schema_id AND oid <> ALL (known_routines) LOOP
    EXECUTE pg_catalog.format('REVOKE ALL ON ROUTINE %s FROM PUBLIC', new_routine);
END LOOP;
-- The view calls these with the rights of its reader.
IF installed < 1 THEN GRANT EXECUTE ON FUNCTION dlock.now, dlock.readable TO PUBLIC; END IF;
-- Each client calls this with its own rights, and the grants of version 1 do not include it.
IF installed < 4 THEN GRANT EXECUTE ON FUNCTION dlock.tables TO PUBLIC; END IF;

END changes;

PERFORM pg_catalog.set_config('role', caller_role, true)
  WHERE pg_catalog.current_setting('role') <> caller_role;
PERFORM pg_catalog.set_config('lock_timeout', caller_timeout, true);
PERFORM pg_catalog.set_config('search_path', caller_path, true);

END
$install$;
