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
