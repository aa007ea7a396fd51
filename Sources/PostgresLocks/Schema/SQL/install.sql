-- The schema of swift-distributed-locks, version 1.
--
-- This is one statement. It needs no superuser and no extension, and changes nothing if the schema is installed.
-- The role that runs it owns the schema. Another role needs:
--
--   GRANT USAGE ON SCHEMA dlock TO app;
--   GRANT EXECUTE ON ALL ROUTINES IN SCHEMA dlock TO app;
--   GRANT SELECT ON dlock.locks, dlock.meta TO app;
--
-- Times are microseconds since 1970 on the server's clock. Advisory locks:
--
--   (1684827952, 0)               the installation
--   (1684827952, 1)               the sweep
--   (1684827953, hash of name)    one step at a time for each name
--   (1684827954, hash of owner)   an open guard, for the status and the view
--   (1684827955, hash of client)  the steps of a client, so that its next connection can wait for them
--   a random bigint               the presence of a connection that listens

DO $install$
BEGIN

PERFORM pg_catalog.set_config('lock_timeout', '10s', true);
PERFORM pg_catalog.pg_advisory_xact_lock(1684827952, 0);
IF EXISTS (SELECT FROM pg_catalog.pg_tables WHERE schemaname = 'dlock' AND tablename = 'meta') THEN RETURN; END IF;
-- IF NOT EXISTS would need the right to create schemas, even if this one exists.
IF NOT EXISTS (SELECT FROM pg_catalog.pg_namespace WHERE nspname = 'dlock') THEN CREATE SCHEMA dlock; END IF;
-- The rights below are set for a whole schema, and must not reach the routines of an application.
IF EXISTS (SELECT FROM pg_catalog.pg_depend d JOIN pg_catalog.pg_namespace n ON n.oid = d.refobjid
            WHERE n.nspname = 'dlock' AND d.refclassid = 'pg_catalog.pg_namespace'::regclass AND d.deptype = 'n') THEN
    RAISE 'the schema % is not empty', 'dlock' USING ERRCODE = 'DL004';
END IF;

-- @include

REVOKE ALL ON ALL ROUTINES IN SCHEMA dlock FROM PUBLIC;
-- The view calls these with the rights of its reader.
GRANT EXECUTE ON FUNCTION dlock.now, dlock.readable TO PUBLIC;

END
$install$;
