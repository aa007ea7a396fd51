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
