-- REQUESTS THAT WRITE. Each names its owner, so a retry changes nothing more.
-- `(...) IS TRUE` keeps the planner on the index of owners.

CREATE OR REPLACE FUNCTION dlock.acquire(r dlock.request) RETURNS dlock.outcome LANGUAGE plpgsql AS $$
DECLARE
    q dlock.queue := dlock.load(r);
    c record;
    answer text;
BEGIN
    IF q.holders > 0 OR q.waiting THEN
        PERFORM FROM dlock.claims WHERE owner = r.owner;
        IF FOUND OR r.place IS NOT NULL THEN
            q := dlock.serve(r, dlock.confirm(r, q), false);
            SELECT held, rank, expires INTO c FROM dlock.claims WHERE owner = r.owner;
            RETURN dlock.save(r, q, CASE WHEN c.held AND c.expires > r.now THEN concat('granted ', c.rank)
                WHEN r.wait THEN concat_ws(' ', 'queued', c.rank, dlock.next_check(r, q, r.mode) - r.now,
                                           dlock.contention(r, q, c.rank))
                ELSE 'busy ' || dlock.contention(r, q, c.rank) END);
        END IF;
        IF q.waiting THEN q := dlock.serve(r, q, false); END IF;
    END IF;

    IF NOT q.waiting AND dlock.admits(q, r.mode) THEN
        q := dlock.admit(q, r.mode, r.now, r.now + r.ms * 1000);
        INSERT INTO dlock.claims (owner, name, held, rank, mode, ttl, expires, since, alone, deferred,
                                  client, presence, nonce, host, pid, label, asked)
        VALUES (r.owner, r.name, true, q.token, r.mode, r.ms * 1000, r.now + r.ms * 1000, r.now, true, false,
                r.client, r.presence, NULL, r.host, r.pid, r.label, r.asked);
        answer := concat('granted ', q.token);
    ELSIF r.mode > 0 AND q.mode > 0 AND q.mode <> r.mode THEN
        answer := concat('limit ', q.mode);
    ELSIF r.wait THEN
        r.place := greatest(r.now, q.front);
        IF q.waiting THEN
            SELECT greatest(r.place, rank + 1) INTO r.place FROM dlock.claims
             WHERE name = r.name AND NOT held AND rank >= q.front ORDER BY rank DESC LIMIT 1;
        END IF;
        answer := concat_ws(' ', 'queued', r.place, dlock.next_check(r, q, r.mode) - r.now,
                            dlock.contention(r, q, NULL));
        q := dlock.enqueue(r, q);
    ELSE
        answer := 'busy ' || dlock.contention(r, q, NULL);
    END IF;
    RETURN dlock.save(r, q, answer);
END $$;

-- Confirms r.waiters. Answers with the time to the next check, and for each waiter: how many are ahead, or = and
-- its token.
CREATE OR REPLACE FUNCTION dlock.heartbeat(r dlock.request) RETURNS dlock.outcome LANGUAGE plpgsql AS $$
DECLARE
    q dlock.queue := dlock.load(r);
    waiters jsonb := r.waiters;
    w dlock.request;
    owners uuid[];
    places bigint[];
    answer text;
BEGIN
    r.waiters := NULL;
    FOR i IN 0 .. jsonb_array_length(waiters) - 1 LOOP
        w := dlock.parse(r, waiters -> i);
        q := dlock.confirm(w, q);
        owners := owners || w.owner;
        r.place := greatest(r.place, w.place);
    END LOOP;
    q := dlock.serve(r, q, false);

    places := ARRAY(SELECT rank FROM dlock.claims
                     WHERE name = r.name AND NOT held AND rank BETWEEN q.front AND r.place ORDER BY rank);
    answer := concat('places ', dlock.next_check(r, q, q.mode) - r.now);
    FOREACH w.owner IN ARRAY owners LOOP
        SELECT answer || CASE WHEN held AND expires > r.now THEN concat(' =', rank)
                              ELSE concat(' ', width_bucket(rank - 1, places)) END
          INTO answer FROM dlock.claims WHERE owner = w.owner;
    END LOOP;
    RETURN dlock.save(r, q, answer);
END $$;

-- Releases a holder, at once or after r.ms, or withdraws a waiter.
CREATE OR REPLACE FUNCTION dlock.release(r dlock.request) RETURNS dlock.outcome LANGUAGE plpgsql AS $$
DECLARE
    c record;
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
    RETURNING held, rank, expires, alone INTO c;
    IF NOT FOUND THEN
        -- If the claim is there, a guard has locked it. It ends now, and stays in the way until the guard ends.
        UPDATE dlock.claims SET expires = 0, since = r.now
         WHERE owner = r.owner AND (name = r.name) IS TRUE AND expires > r.now;
        IF FOUND THEN RETURN dlock.hand_over(r, 'released', true); END IF;
        o.answer := 'unknown';
        RETURN o;
    END IF;

    IF NOT c.held THEN
        q := dlock.load(r);
        o.answer := 'withdrawn ' || dlock.contention(r, q, c.rank);
        RETURN dlock.save(r, dlock.serve(r, q, true), o.answer);
    END IF;
    o.answer := CASE WHEN c.expires > r.now THEN 'released' ELSE 'unknown' END;
    -- A crash may undo a release that is not durable. It must not bring a long lease back.
    o.durable := c.expires - r.now > 60000000;
    IF c.alone THEN RETURN o; END IF;
    RETURN dlock.hand_over(r, o.answer, o.durable);
END $$;

-- Extends a lease by r.ms, or only checks it. From now on its messages go to the caller, if that is a client.
CREATE OR REPLACE FUNCTION dlock.renew(r dlock.request) RETURNS dlock.outcome LANGUAGE plpgsql AS $$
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
    ELSIF NOT is_alone THEN
        SELECT n.front INTO front FROM dlock.names n WHERE name = r.name ORDER BY era DESC LIMIT 1;
        PERFORM FROM dlock.claims
          WHERE name = r.name AND NOT held AND rank >= front AND dlock.alive(r, expires, client, presence) LIMIT 1;
        IF FOUND THEN o.answer := 'awaited'; END IF;
    END IF;
    RETURN o;
END $$;

-- Turns the writer into a reader, or the only reader into the writer.
CREATE OR REPLACE FUNCTION dlock.change_mode(r dlock.request) RETURNS dlock.outcome LANGUAGE plpgsql AS $$
DECLARE
    c record;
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
CREATE OR REPLACE FUNCTION dlock.force(r dlock.request) RETURNS dlock.outcome LANGUAGE plpgsql AS $$
DECLARE
    q dlock.queue := dlock.read(r);
    c dlock.claims;
    taken text[];
    mail text[];
    o dlock.outcome;
BEGIN
    FOR c IN SELECT * FROM dlock.claims WHERE name = r.name AND held AND rank >= q.oldest AND expires > r.now
                AND owner = coalesce(r.owner, owner) AND rank = coalesce(r.token, rank) ORDER BY rank LOOP
        UPDATE dlock.claims SET expires = 0, since = r.now WHERE owner = c.owner;
        taken := taken || dlock.describe(c, r.now);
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

CREATE OR REPLACE FUNCTION dlock.write_note(r dlock.request) RETURNS dlock.outcome LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO dlock.notes
    SELECT r.name, r.note, r.now + r.ms * 1000 FROM dlock.claims
     WHERE owner = r.owner AND (name = r.name AND held) IS TRUE AND expires > r.now AND mode = 0
        ON CONFLICT (name) DO UPDATE SET note = excluded.note, expires = excluded.expires;
    RETURN (CASE WHEN FOUND THEN 'written' ELSE 'lost' END, FOUND, NULL, false)::dlock.outcome;
END $$;
