-- REQUESTS THAT WRITE. Each names its owner, so a retry changes nothing more.
-- `(...) IS TRUE` keeps the planner on the index of owners.

-- An acquire whose claim the server has, or once had. In the caller's restart grace, a grant waits for it unannounced.
CREATE OR REPLACE FUNCTION dlock.acquire_again(r dlock.request, q dlock.queue) RETURNS dlock.outcome
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    c pg_catalog.record;
BEGIN
    q := dlock.serve(r, dlock.confirm(r, q), false);
    SELECT held, rank, expires INTO c FROM dlock.claims WHERE owner = r.owner;
    RETURN dlock.save(r, q, CASE
        WHEN c.held AND c.expires > r.now AND r.paused_until IS NULL THEN concat('granted ', c.rank)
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
        IF q.holders > 0 OR q.waiting OR r.paused_until IS NOT NULL THEN
            IF dlock.is_outdated(q, r.now) THEN q := dlock.expire(r, q); END IF;
            PERFORM FROM dlock.claims WHERE owner = r.owner;
            IF FOUND OR r.place IS NOT NULL AND (q.holders > 0 OR q.waiting OR r.paused_until IS NOT NULL) THEN
                RETURN dlock.acquire_again(r, q);
            END IF;
            IF q.waiting THEN q := dlock.serve(r, q, false); END IF;
        END IF;
        IF NOT q.waiting AND dlock.admits(q, r.mode) AND r.paused_until IS NULL THEN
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
        SELECT answer || CASE WHEN held AND expires > r.now AND r.paused_until IS NULL THEN concat(' =', rank)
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
    IF q.holders > 1 OR q.waiting OR r.paused_until IS NOT NULL THEN
        RETURN dlock.save(r, q, 'refused');
    END IF;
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
