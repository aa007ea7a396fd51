-- A SERVER THAT MAY HAVE LOST LOCKS grants none until their holders have stopped. The row of meta is its mark.
-- Each batch checks it, since a pooler hides a failover, and a restore ends no connection.

-- The timeline changes with a promotion, and with a recovery to a point in time. A crash keeps it.
CREATE OR REPLACE FUNCTION dlock.timeline() RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN left(pg_walfile_name(pg_current_wal_lsn()), 8);
EXCEPTION WHEN insufficient_privilege OR feature_not_supported OR object_not_in_prerequisite_state
            OR undefined_function THEN
    RETURN '';  -- a service without these functions, such as Aurora
END $$;

-- Two new clusters give the same numbers to what is restored into them.
CREATE OR REPLACE FUNCTION dlock.cluster() RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN (pg_control_system()).system_identifier;
EXCEPTION WHEN insufficient_privilege OR feature_not_supported OR undefined_function THEN
    RETURN '';
END $$;

-- The timeline, a colon, and what changes in a restore or a copy.
CREATE OR REPLACE FUNCTION dlock.life() RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    claims constant pg_catalog.oid := 'dlock.claims'::regclass;
BEGIN
    RETURN concat(dlock.timeline(), ':', dlock.cluster(), ' ', split_part(pg_relation_filepath(claims), '/', -2),
                  ' ', claims);
END $$;

-- Records a loss, and works out the caller's pause. Each caller adds its own grace, so none shortens another's.
CREATE OR REPLACE FUNCTION dlock.check_mark(r dlock.request) RETURNS dlock.request
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    usual_grace constant bigint := 30000000;
    own_grace constant bigint := coalesce(r.grace * 1000, usual_grace);
    present constant pg_catalog.text := dlock.life();
    m dlock.meta;
BEGIN
    IF r.grace NOT BETWEEN 0 AND 86400000 THEN
        RAISE 'dlock: the grace is out of range' USING ERRCODE = 'invalid_parameter_value';
    END IF;
    SELECT * INTO m FROM dlock.meta WHERE one;
    IF m.life IS DISTINCT FROM present THEN
        -- The server does not tell when that has happened, so it counts from now.
        PERFORM dlock.restore_meta();
        UPDATE dlock.meta
           SET life = present, lost = r.now, grace = 0,
               cause = CASE WHEN split_part(life, ':', 2) = split_part(present, ':', 2) THEN 'failover'
                            ELSE 'restore' END
         WHERE one AND life IS DISTINCT FROM present;
        SELECT * INTO m FROM dlock.meta WHERE one;
    END IF;
    -- A first installation looks like one after DROP SCHEMA, except to a client that has used the former tables.
    IF m.lost < m.created AND r.now < m.created + own_grace AND r.knew IS NOT NULL THEN
        IF r.knew <> dlock.tables() THEN
            UPDATE dlock.meta SET lost = greatest(lost, created), cause = 'replacement' WHERE one RETURNING * INTO m;
        END IF;
    END IF;
    -- A clock that was set back puts the time into the future.
    IF m.lost > r.now THEN
        UPDATE dlock.meta SET lost = least(lost, dlock.now()), created = least(created, dlock.now())
         WHERE one RETURNING * INTO m;
    END IF;

    r.lost := m.lost;
    r.cause := m.cause;
    -- Each waiter sends a heartbeat within the usual grace, and so records a longer one in time.
    r.others_pause := r.now < m.lost + greatest(m.grace, usual_grace);
    IF own_grace > 0 AND r.now < m.lost + own_grace THEN
        r.paused_until := m.lost + own_grace;
        IF own_grace > greatest(m.grace, usual_grace) THEN
            UPDATE dlock.meta SET grace = greatest(grace, own_grace) WHERE one;
        END IF;
    END IF;
    RETURN r;
END $$;

-- The standbys that a failover may promote, and how much of the log each has on its disk. Without privileges, only
-- slots show that. An archiver flushes only whole segments, and Neon's proposer is no standby.
CREATE OR REPLACE FUNCTION dlock.standbys() RETURNS TABLE (slot text, flushed bigint)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN QUERY
    SELECT slot_name::text, coalesce(restart_lsn - '0/0'::pg_lsn, 0)::bigint FROM pg_replication_slots
     WHERE slot_type = 'physical' AND active AND NOT temporary AND slot_name <> 'wal_proposer_slot'
       AND NOT EXISTS (SELECT FROM pg_stat_get_activity(active_pid)
                        WHERE application_name IN ('pg_receivewal', 'pg_basebackup', 'barman_receive_wal',
                                                   'barman_streaming_backup'));
EXCEPTION WHEN insufficient_privilege THEN
    RETURN;
END $$;

-- Answers with a position in the log, by default its present end, and a slot that has not reached it.
CREATE OR REPLACE FUNCTION dlock.standby_behind(wanted bigint) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    goal constant bigint := coalesce(wanted, (pg_current_wal_flush_lsn() - '0/0'::pg_lsn)::bigint);
BEGIN
    RETURN concat_ws(' ', 'standbys', goal, (SELECT min(slot) FROM dlock.standbys() WHERE flushed < goal));
END $$;
