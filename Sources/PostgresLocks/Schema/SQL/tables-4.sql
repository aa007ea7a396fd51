-- TABLES AND TYPES OF VERSION 4

-- When the claims or this table were last truncated.
ALTER TABLE dlock.meta ADD COLUMN truncated bigint NOT NULL DEFAULT 0;

-- Earlier versions could bind the view to another schema's function, and so give a column another type. Such a view
-- cannot be replaced. An empty one takes over its grants, and gets its columns below.
DECLARE
    types constant pg_catalog.regtype[] :=
        '{text,text,text,int8,int8,text,int4,text,timestamptz,timestamptz,int4,int4[]}';
    view_id constant pg_catalog.oid := pg_catalog.to_regclass('dlock.locks');
    grants pg_catalog.text[];
    command pg_catalog.text;
BEGIN
    IF EXISTS (SELECT FROM pg_catalog.pg_attribute WHERE attrelid = view_id AND atttypid <> types[attnum]::oid) THEN
        grants := ARRAY(
            SELECT pg_catalog.format('GRANT %s ON dlock.locks TO %s %s', privilege_type,
                                     CASE WHEN grantee = '0' THEN 'PUBLIC' ELSE grantee::regrole::text END,
                                     CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
              FROM pg_catalog.pg_class, pg_catalog.aclexplode(relacl) WHERE oid = view_id);
        DROP VIEW dlock.locks;
        CREATE VIEW dlock.locks AS SELECT;
        FOREACH command IN ARRAY grants LOOP EXECUTE command; END LOOP;
    END IF;
END;
