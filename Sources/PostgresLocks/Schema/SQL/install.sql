-- The schema of swift-distributed-locks, version @version.
--
-- This is one statement. It installs the schema, or upgrades an older one, and needs no superuser and no extension.
-- Run it in a transaction of its own: during an upgrade, lock requests wait for its commit.
-- The role that installs the schema owns it. Another role needs:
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
    may_upgrade constant boolean := @may_upgrade;
    caller_role constant text := pg_catalog.current_setting('role');
    caller_timeout constant text := pg_catalog.current_setting('lock_timeout');
    schema_id oid;
    installed int := 0;
    known_routines oid[];
    new_routine regprocedure;
BEGIN

PERFORM pg_catalog.set_config('lock_timeout', '10s', true);
PERFORM pg_catalog.pg_advisory_xact_lock(1684827952, 0);

<<changes>>
BEGIN

-- IF NOT EXISTS would need the right to create schemas, even if this one exists.
IF NOT EXISTS (SELECT FROM pg_catalog.pg_namespace WHERE nspname = 'dlock') THEN CREATE SCHEMA dlock; END IF;
SELECT oid INTO schema_id FROM pg_catalog.pg_namespace WHERE nspname = 'dlock';

IF EXISTS (SELECT FROM pg_catalog.pg_class WHERE relnamespace = schema_id AND relname = 'meta') THEN
    EXIT changes WHEN NOT may_upgrade;
    installed := (@installed);
    IF installed IS NULL THEN
        RAISE 'the schema % is damaged, or belongs to another program', 'dlock' USING ERRCODE = 'DL004';
    END IF;
    EXIT changes WHEN installed >= @version;

    -- New objects get the owner of the old ones, also if an administrator upgrades.
    PERFORM pg_catalog.set_config('role', pg_catalog.pg_get_userbyid(proowner), true) FROM pg_catalog.pg_proc
      WHERE pronamespace = schema_id AND proname = 'step';
    -- Requests queue behind each lock that the upgrade waits for.
    PERFORM pg_catalog.set_config('lock_timeout', '200ms', true);
    -- Each step reads this table first, and no guard does. So no step calls routines of two versions.
    LOCK dlock.clients;
ELSIF EXISTS (SELECT FROM pg_catalog.pg_depend
               WHERE refclassid = 'pg_catalog.pg_namespace'::regclass AND refobjid = schema_id AND deptype = 'n') THEN
    -- The grants above are for a whole schema, and must not reach the routines of an application.
    RAISE 'the schema % is not empty', 'dlock' USING ERRCODE = 'DL004';
END IF;
known_routines := ARRAY(SELECT oid FROM pg_catalog.pg_proc WHERE pronamespace = schema_id);

-- @include

UPDATE dlock.meta SET version = @version WHERE one;

-- Replaced routines keep their grants. New ones are private.
FOR new_routine IN SELECT oid FROM pg_catalog.pg_proc
                    WHERE pronamespace = schema_id AND oid <> ALL (known_routines) LOOP
    EXECUTE pg_catalog.format('REVOKE ALL ON ROUTINE %s FROM PUBLIC', new_routine);
END LOOP;
-- The view calls these with the rights of its reader.
IF installed < 1 THEN GRANT EXECUTE ON FUNCTION dlock.now, dlock.readable TO PUBLIC; END IF;

END changes;

PERFORM pg_catalog.set_config('role', caller_role, true)
  WHERE pg_catalog.current_setting('role') <> caller_role;
PERFORM pg_catalog.set_config('lock_timeout', caller_timeout, true);

END
$install$;
