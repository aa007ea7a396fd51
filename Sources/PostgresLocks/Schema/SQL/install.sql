-- The schema of swift-distributed-locks, version @version.
--
-- This is one statement. It installs the schema, or upgrades an older one, and needs no superuser and no extension.
-- Run it in a transaction of its own: during an upgrade, lock requests wait for its commit.
-- The role that installs the schema owns it, and should have no other rights. Another role needs:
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
    -- Logical replication stops at a table or column that a subscriber lacks. So subscribers get this version first.
    subscribers_are_ready constant boolean := @subscribers_are_ready;
    -- A script only warns of an obstacle, so that it can run at each deployment. A client's first lock only installs.
    caller constant pg_catalog.text := '@caller';
    caller_role constant pg_catalog.text := pg_catalog.current_setting('role');
    caller_timeout constant pg_catalog.text := pg_catalog.current_setting('lock_timeout');
    caller_path constant pg_catalog.text := pg_catalog.current_setting('search_path');
    schema_id pg_catalog.oid;
    owner_id pg_catalog.oid;
    installed int := 0;
    publication pg_catalog.text;
    obstacle pg_catalog.text;
    known_routines pg_catalog.oid[];
    new_routine pg_catalog.regprocedure;
BEGIN

PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true);
PERFORM pg_catalog.set_config('lock_timeout', '10s', true);
PERFORM pg_catalog.pg_advisory_xact_lock(1684827952, 0);

<<changes>>
BEGIN

SELECT oid, nspowner INTO schema_id, owner_id FROM pg_catalog.pg_namespace WHERE nspname = 'dlock';

IF EXISTS (SELECT FROM pg_catalog.pg_class WHERE relnamespace = schema_id AND relname = 'meta') THEN
    EXIT changes WHEN caller = 'client';
    installed := (@installed);
    IF installed IS NULL THEN
        RAISE 'the schema % is damaged, or belongs to another program', 'dlock' USING ERRCODE = 'DL004';
    END IF;
    EXIT changes WHEN installed >= @version;
ELSIF EXISTS (SELECT FROM pg_catalog.pg_depend
               WHERE refclassid = 'pg_catalog.pg_namespace'::regclass AND refobjid = schema_id AND deptype = 'n') THEN
    -- The grants above are for a whole schema, and must not reach the routines of an application.
    RAISE 'the schema % is not empty', 'dlock' USING ERRCODE = 'DL004';
END IF;

publication := (@publication);
-- A publication of a schema lists no table while the schema is empty.
IF publication IS NULL AND pg_catalog.to_regclass('pg_catalog.pg_publication_namespace') IS NOT NULL THEN
    SELECT pubname INTO publication FROM pg_catalog.pg_publication p
      JOIN pg_catalog.pg_publication_namespace ON pnpubid = p.oid WHERE pnnspid = schema_id;
END IF;
IF publication IS NOT NULL AND NOT subscribers_are_ready THEN
    obstacle := pg_catalog.format('the publication %s covers the schema %s, so its subscribers need version @version first',
                                  publication, 'dlock');
    IF caller <> 'script' THEN RAISE '%', obstacle USING ERRCODE = 'DL005'; END IF;
    RAISE WARNING '%', obstacle USING HINT =
        CASE WHEN installed = 0 THEN 'Their replication stops until this script has run on each of them.'
             ELSE 'Nothing was changed. Upgrade them, then use dlock schema --subscribers-ready.' END;
    EXIT changes WHEN installed > 0;
END IF;

IF installed > 0 THEN
    SELECT proowner INTO owner_id FROM pg_catalog.pg_proc WHERE pronamespace = schema_id AND proname = 'step';
    IF caller = 'script' AND NOT (pg_catalog.pg_has_role(owner_id, 'MEMBER')
                                  AND pg_catalog.has_schema_privilege(owner_id, schema_id, 'CREATE')) THEN
        RAISE WARNING 'the schema % stays at version %', 'dlock', installed
            USING HINT = 'Upgrade as the owner of its routines, who needs CREATE on it.';
        EXIT changes;
    END IF;
    -- New objects get the owner of the old ones, also if an administrator upgrades.
    PERFORM pg_catalog.set_config('role', pg_catalog.pg_get_userbyid(owner_id), true);
    -- Requests queue behind each lock that the upgrade waits for.
    PERFORM pg_catalog.set_config('lock_timeout', '200ms', true);
    -- Each step reads this table first, and no guard does. So no step calls routines of two versions.
    LOCK dlock.clients;
ELSIF caller <> 'script' AND caller_role = 'none' AND pg_catalog.current_setting('is_superuser') = 'off' THEN
    -- A login may be short-lived. Its group, which owns the schema or else the database, stays.
    BEGIN
        PERFORM pg_catalog.set_config('role', rolname, true) FROM pg_catalog.pg_roles r, pg_catalog.pg_database
          WHERE datname = pg_catalog.current_database() AND r.oid = coalesce(owner_id, datdba)
            AND NOT rolsuper AND pg_catalog.pg_has_role(r.oid, 'USAGE');
    EXCEPTION WHEN insufficient_privilege THEN
        NULL;  -- a membership without the option SET
    END;
END IF;

-- The application's event triggers may need the caller's path. Other roles may control that, so it comes last, and
-- what follows takes nothing from it:
--
--   * A type, and an operator or function with exactly the types of its arguments, is found in pg_catalog first.
--     Other functions are qualified. Views and the bodies with RETURN are bound now.
--   * Each other body sets its own path, or qualifies every name.
--   * The types of variables are always qualified. Any role can have a routine compiled under its own path, with
--     plpgsql_validator, and the session then keeps these types.
PERFORM set_config('search_path', concat_ws(', ', 'pg_catalog', nullif(btrim(caller_path), ''), 'pg_temp'), true);

IF schema_id IS NULL THEN
    CREATE SCHEMA dlock;
    SELECT oid INTO schema_id FROM pg_catalog.pg_namespace WHERE nspname = 'dlock';
END IF;
known_routines := ARRAY(SELECT oid FROM pg_catalog.pg_proc WHERE pronamespace = schema_id);

-- @include

-- Replaced routines keep their grants. New ones are private.
FOR new_routine IN SELECT oid FROM pg_catalog.pg_proc
                    WHERE pronamespace = schema_id AND oid <> ALL (known_routines) LOOP
    EXECUTE pg_catalog.format('REVOKE ALL ON ROUTINE %s FROM PUBLIC', new_routine);
END LOOP;
-- The view calls these with the rights of its reader.
IF installed < 1 THEN GRANT EXECUTE ON FUNCTION dlock.now, dlock.readable TO PUBLIC; END IF;
-- Each client calls this with its own rights, and the grants of version 1 do not include it.
IF installed < 4 THEN GRANT EXECUTE ON FUNCTION dlock.tables TO PUBLIC; END IF;

END changes;

PERFORM pg_catalog.set_config('role', caller_role, true)
  WHERE pg_catalog.current_setting('role') <> caller_role;
PERFORM pg_catalog.set_config('lock_timeout', caller_timeout, true);
PERFORM pg_catalog.set_config('search_path', caller_path, true);

END
$install$;
