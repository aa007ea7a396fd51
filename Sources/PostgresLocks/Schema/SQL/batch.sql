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
