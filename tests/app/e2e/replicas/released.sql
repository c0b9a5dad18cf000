-- The keys and leases through which the replicas of an app coordinate. The table also has the
-- cluster's secrets, so a role that can read it can join the cluster.
CREATE TABLE IF NOT EXISTS cluster_entry (
    name text COLLATE "C" PRIMARY KEY,
    revision bigint NOT NULL,  -- The revision of a key, or the fencing token of a lease.
    value bytea NOT NULL,
    ends timestamptz,          -- When a lease expires. It is null for a key.
    timeline bigint NOT NULL   -- A lease from before a failover cannot be renewed.
) WITH (fillfactor = 30);

-- Executes a batch of requests in the order of their names, so two batches cannot deadlock. Each
-- result row starts with the number of its request. The row 0 confirms that the batch has run.
CREATE OR REPLACE FUNCTION cluster_exchange(
    schema_name text, is_verified boolean, own_timeline bigint, highest bigint,
    verbs text[], names text[], contents bytea[], revisions bigint[], millis bigint[]
) RETURNS TABLE (request bigint, entry_name text, entry_revision bigint, entry_value bytea)
LANGUAGE plpgsql
SET search_path = pg_catalog SET lock_timeout = 1000 SET jit = off
AS $$
DECLARE
    r record;
    expiry timestamptz;
    retention interval;
BEGIN
    IF is_verified IS NOT TRUE THEN
        RETURN;
    END IF;
    PERFORM set_config('search_path', format('pg_catalog, %I, pg_temp', schema_name), true);
    FOR r IN
        SELECT * FROM unnest(verbs, names, contents, revisions, millis)
        WITH ORDINALITY u (verb, name, value, revision, ttl, nth) ORDER BY u.name COLLATE "C", u.nth
    LOOP
        request := r.nth;
        entry_name := r.name;
        entry_revision := NULL;
        entry_value := '';
        expiry := CASE WHEN r.verb <> 'Write' THEN clock_timestamp() + r.ttl * interval '1 ms' END;
        CASE r.verb
        WHEN 'Read' THEN
            SELECT revision, CASE WHEN revision = r.revision THEN '' ELSE value END
            INTO entry_revision, entry_value FROM cluster_entry WHERE name = r.name;
        WHEN 'List' THEN
            retention := r.ttl * interval '1 ms';
            RETURN QUERY SELECT r.nth, name, revision, value FROM cluster_entry
            WHERE starts_with(name, r.name) AND ends > clock_timestamp();
        WHEN 'Release' THEN
            UPDATE cluster_entry SET ends = clock_timestamp()
            WHERE name = r.name AND revision = r.revision RETURNING revision INTO entry_revision;
        WHEN 'Announce' THEN
            UPDATE cluster_entry SET value = r.value, ends = expiry
            WHERE name = r.name RETURNING revision INTO entry_revision;
        WHEN 'Acquire' THEN
            UPDATE cluster_entry SET ends = greatest(ends, expiry)
            WHERE name = r.name AND value = r.value AND timeline = own_timeline AND ends > clock_timestamp()
            RETURNING revision INTO entry_revision;
            CONTINUE WHEN NOT FOUND AND (r.revision IS NOT NULL
                OR EXISTS (SELECT FROM cluster_entry WHERE name = r.name AND ends > clock_timestamp()));
        WHEN 'Write' THEN
            NULL;
        END CASE;
        IF entry_revision IS NULL AND r.verb IN ('Write', 'Acquire', 'Announce') THEN
            SELECT 1 + greatest(highest, max(revision), (date_part('epoch', clock_timestamp()) * 1000)::bigint)
            INTO highest FROM cluster_entry;
            UPDATE cluster_entry
            SET revision = greatest(revision + 1, highest), value = r.value, ends = expiry, timeline = own_timeline
            WHERE name = r.name AND (revision = r.revision OR ends <= clock_timestamp())
            RETURNING revision INTO entry_revision;
            IF NOT FOUND AND r.revision IS NULL THEN
                INSERT INTO cluster_entry VALUES (r.name, highest, r.value, expiry, own_timeline)
                ON CONFLICT DO NOTHING RETURNING revision INTO entry_revision;
            END IF;
        END IF;
        IF entry_revision IS NOT NULL THEN
            RETURN NEXT;
        END IF;
    END LOOP;
    IF retention IS NOT NULL THEN
        DELETE FROM cluster_entry WHERE name IN (
            SELECT name FROM cluster_entry WHERE ends < clock_timestamp() - retention FOR UPDATE SKIP LOCKED
        );
    END IF;
    request := 0;
    RETURN NEXT;
END
$$;
