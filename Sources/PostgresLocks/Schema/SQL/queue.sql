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

-- When the first waiter has to check, since no message will come: nothing announces an expiry, a guard's end, or the
-- end of a restart grace.
CREATE OR REPLACE FUNCTION dlock.next_check(r dlock.request, q dlock.queue, mode bigint) RETURNS bigint
LANGUAGE sql IMMUTABLE
RETURN CASE WHEN r.paused_until IS NOT NULL THEN r.paused_until
            WHEN q.pinned IS NOT NULL THEN r.now + least(greatest((r.now - q.pinned) / 4, 5000), 250000)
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
        ELSIF dlock.admits(q, w.mode) AND grants < 256 AND r.paused_until IS NULL THEN
            ends := r.now + w.ttl;
            -- Another client that polls may have crashed unnoticed. It gets its full lease when it asks again.
            IF w.presence IS NULL AND w.client IS DISTINCT FROM r.client THEN ends := w.expires; END IF;
            q := dlock.admit(q, w.mode, r.now, ends);
            grants := grants + 1;
            UPDATE dlock.claims SET held = true, rank = q.token, expires = ends, since = r.now WHERE ctid = w.ctid;
            -- Stored mail can be read even if the standby never confirmed this commit. So its reader has to ask.
            -- So does a waiter whose own restart grace may last.
            q.mail := q.mail || dlock.tell(r, w.client, w.presence,
                CASE WHEN w.presence IS NULL OR r.others_pause THEN concat('first ', w.owner)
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
