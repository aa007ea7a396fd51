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
