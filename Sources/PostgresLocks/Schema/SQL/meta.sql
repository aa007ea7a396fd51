-- THE ROW OF META. It may be missing, as after a dump without data. But clients of 0.2.0 need it, and need a table.

CREATE OR REPLACE FUNCTION dlock.restore_meta() RETURNS void LANGUAGE sql AS
$$ INSERT INTO dlock.meta VALUES (true, @version, 1, 0, NULL) ON CONFLICT (one) DO NOTHING $$;

-- Restores the row after a TRUNCATE, and records the time. Merges a second row, from a publisher or a dump, which
-- would be a duplicate key.
CREATE OR REPLACE FUNCTION dlock.keep_meta() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF TG_OP = 'TRUNCATE' THEN
        PERFORM dlock.restore_meta();
        UPDATE dlock.meta SET truncated = dlock.now(), life = dlock.life(), lost = dlock.now(), cause = 'truncation',
                              grace = 0 WHERE one;
    ELSE
        UPDATE dlock.meta SET swept_token = greatest(swept_token, NEW.swept_token) WHERE one;
        IF NOT FOUND THEN RETURN NEW; END IF;
    END IF;
    RETURN NULL;
END $$;

CREATE OR REPLACE TRIGGER truncated AFTER TRUNCATE ON dlock.meta EXECUTE FUNCTION dlock.keep_meta();
CREATE OR REPLACE TRIGGER truncated AFTER TRUNCATE ON dlock.claims EXECUTE FUNCTION dlock.keep_meta();
CREATE OR REPLACE TRIGGER copied BEFORE INSERT ON dlock.meta FOR EACH ROW EXECUTE FUNCTION dlock.keep_meta();
ALTER TABLE dlock.meta ENABLE ALWAYS TRIGGER copied;

PERFORM dlock.restore_meta();
UPDATE dlock.meta SET version = @version WHERE one;
-- Neither a first use nor an upgrade has lost a lock. Only a client can tell that it follows a drop or a restore.
IF installed < 8 THEN UPDATE dlock.meta SET life = dlock.life(), created = dlock.now() WHERE one; END IF;
