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
    WHEN 'standbys' THEN
        o.answer := dlock.standby_behind(r.place);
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
    schema_version constant int := @version;  -- upgrades read this line
    size int := jsonb_array_length(requests);
    batch dlock.request[];
    served int;
    common dlock.request;  -- what all requests of the batch share
    has_standbys boolean;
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

    common.mode := 0;
    common.client := caller;
    common.presence := presence;
    common.grace := requests -> 0 ->> 'grace';
    common.knew := requests -> 0 ->> 'knew';
    common.now := dlock.now();
    -- Before the locks of names, since it may wait for the row of meta.
    common := dlock.check_mark(common);
    FOR i IN 1 .. size LOOP batch[i] := dlock.parse(common, requests -> (i - 1)); END LOOP;
    IF size > 1 THEN
        -- In one order for all, so that batches never deadlock.
        PERFORM pg_advisory_xact_lock(1684827953, key)
           FROM (SELECT dlock.hash(name) FROM unnest(batch) WHERE op NOT IN ('status', 'list') ORDER BY 1) k (key);
    ELSIF batch[1].op NOT IN ('status', 'list') THEN
        ignored := pg_advisory_xact_lock(1684827953, dlock.hash(batch[1].name));
    END IF;

    IF size >= 8 AND common.paused_until IS NULL THEN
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
        IF r.keep AND has_standbys IS NULL THEN has_standbys := EXISTS (SELECT FROM dlock.standbys()); END IF;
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
    IF common.grace IS NOT NULL THEN
        lines := concat_ws(' ', 'server', common.lost, common.cause, coalesce(common.paused_until - common.now, 0),
                           CASE WHEN has_standbys THEN 'standbys' END) || lines;
    END IF;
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
