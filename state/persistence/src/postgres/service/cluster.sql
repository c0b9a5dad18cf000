-- The keys and leases through which the replicas of an app coordinate. The table also has the
-- cluster's secrets, which the policy at the end of this script hides from mere readers.
CREATE TABLE IF NOT EXISTS cluster_entry (
    name text COLLATE "C" PRIMARY KEY,
    revision bigint NOT NULL,  -- The revision of a key, or the fencing token of a lease.
    value bytea NOT NULL,
    ends timestamptz,          -- When a lease expires unless it is renewed. It is null for a key.
    timeline bigint NOT NULL   -- A lease from before a failover cannot be renewed. 0 once it is over.
) WITH (fillfactor = 30);

-- The latest renewal of each lease. A long snapshot keeps every version of these rows, but a renewal
-- raises the key, so a backward scan of the index finds the current version first.
CREATE TABLE IF NOT EXISTS cluster_renewal (
    name text COLLATE "C",
    ends timestamptz,
    PRIMARY KEY (name, ends)
);

-- Running replicas need the second table from now on, whichever role they have.
DO $$
DECLARE
    writer text;
BEGIN
    FOR writer IN
        SELECT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
        FROM pg_class c, aclexplode(coalesce(c.relacl, acldefault('r', c.relowner))) a
        WHERE c.oid = 'cluster_entry'::regclass AND a.privilege_type = 'UPDATE'
    LOOP
        EXECUTE 'GRANT SELECT, INSERT, UPDATE, DELETE ON cluster_renewal TO ' || writer;
    END LOOP;
END
$$;

-- Executes a batch of requests in the order of their names, so two batches cannot deadlock. Each
-- result row starts with the number of its request. The row 0 confirms that the batch has run.
--
-- Leases expire by a clock that never steps back. The revision of the entry `$clock` is its lead on
-- the server's clock in milliseconds, and the renewal of that entry is its latest tick. The statement
-- that ticks also marks the expired leases, so the others need not read each lease's renewal.
--
-- A `Release` without a revision asks to evict a replica. The value of a lease ends with the
-- milliseconds that an eviction may cut off. A value without that suffix is never evicted.
CREATE OR REPLACE FUNCTION cluster_exchange(
    schema_name text, is_verified boolean, own_timeline bigint, highest bigint,
    verbs text[], names text[], contents bytea[], revisions bigint[], millis bigint[]
) RETURNS TABLE (request bigint, entry_name text, entry_revision bigint, entry_value bytea)
LANGUAGE plpgsql
SET search_path = pg_catalog SET lock_timeout = 1000 SET jit = off
SET enable_seqscan = off SET enable_bitmapscan = off SET plan_cache_mode = force_generic_plan
AS $$
DECLARE
    r record;
    held record;
    ahead bigint;
    tick timestamptz;
    moment timestamptz;
    renewed timestamptz;
    expiry timestamptz;
    retention interval;
    is_ticking boolean := false;
    is_valid boolean;
    evictable constant text := ' evictable:([0-9]+)$';
    eviction_lock constant bigint := hashtextextended(schema_name || '.eviction', 0);
BEGIN
    IF is_verified IS NOT TRUE THEN
        RETURN;
    END IF;
    PERFORM set_config('search_path', format('pg_catalog, %I, pg_temp', schema_name), true);

    -- The second pass has the lock. A statement waits for it only if the clock needs a correction.
    LOOP
        SELECT (SELECT revision FROM cluster_entry WHERE name = '$clock'),
            (SELECT ends FROM cluster_renewal WHERE name = '$clock' ORDER BY ends DESC LIMIT 1)
        INTO ahead, tick;
        moment := clock_timestamp() + ahead * interval '1 ms';
        EXIT WHEN is_ticking OR moment BETWEEN tick AND tick + interval '250 ms';
        IF moment > tick THEN
            PERFORM FROM cluster_entry WHERE name = '$clock' FOR UPDATE SKIP LOCKED;
            EXIT WHEN NOT FOUND;
        ELSE
            INSERT INTO cluster_entry VALUES ('$clock', 0, '', 'infinity', 0) ON CONFLICT DO NOTHING;
            PERFORM FROM cluster_entry WHERE name = '$clock' FOR UPDATE;
        END IF;
        is_ticking := true;
    END LOOP;
    IF moment < tick THEN
        UPDATE cluster_entry SET revision = ahead + ceil(date_part('epoch', tick - moment) * 1000)
        WHERE name = '$clock';
        moment := tick;
    ELSIF tick IS NULL THEN
        INSERT INTO cluster_renewal VALUES ('$clock', moment);
    ELSIF is_ticking THEN
        BEGIN
            UPDATE cluster_renewal SET ends = moment WHERE name = '$clock' AND ends = tick;
        EXCEPTION WHEN disk_full THEN
            -- The earlier tick remains, which only weakens the correction of a step back.
        END;
    END IF;

    -- If a replica dies before the last message of its statement arrives, the statement keeps its
    -- locks, and none of the server's timeouts applies. This runs once per second, or while the
    -- clock is locked.
    IF date_trunc('second', moment) > tick THEN
        <<unfinished>>
        BEGIN
            PERFORM pg_terminate_backend(a.pid) FROM pg_stat_get_activity(NULL) a
            WHERE a.wait_event_type = 'Client' AND a.backend_xid IS NOT NULL
                AND a.datid = (SELECT oid FROM pg_database WHERE datname = current_database())
                AND starts_with(a.query, format('SELECT * FROM "%s".cluster_exchange(', schema_name))
                AND abs(date_part('epoch', clock_timestamp() - a.query_start)) > 1;
        EXCEPTION WHEN insufficient_privilege THEN
            -- The locks remain until the server notices that the connection is dead.
        END;
    END IF;

    FOR r IN
        SELECT * FROM unnest(verbs, names, contents, revisions, millis)
        WITH ORDINALITY u (verb, name, value, revision, ttl, nth) ORDER BY u.name COLLATE "C", u.nth
    LOOP
        request := r.nth;
        entry_name := r.name;
        entry_revision := NULL;
        entry_value := '';
        expiry := CASE WHEN r.verb <> 'Write' THEN moment + r.ttl * interval '1 ms' END;
        IF r.verb = 'List' THEN
            retention := r.ttl * interval '1 ms';
            CONTINUE;
        ELSIF r.verb = 'Release' AND r.revision IS NULL THEN
            CONTINUE;
        ELSIF r.verb = 'Read' AND r.name = 'eviction' THEN
            RETURN QUERY SELECT r.nth, name, revision,
                convert_to(ceil(date_part('epoch', ends - moment) * 1000)::bigint::text, 'UTF8')
            FROM cluster_entry WHERE name = r.name AND ends > moment;
            CONTINUE;
        ELSIF r.verb = 'Read' THEN
            RETURN QUERY SELECT r.nth, name, revision, CASE WHEN revision = r.revision THEN '' ELSE value END
            FROM cluster_entry WHERE name = r.name;
            CONTINUE;
        END IF;

        -- A contender for a valid lease takes no lock, so it never delays the holder.
        CONTINUE WHEN r.verb = 'Acquire' AND EXISTS (
            SELECT FROM cluster_entry e WHERE name = r.name AND value <> r.value AND (ends > moment OR moment < (
                SELECT n.ends FROM cluster_renewal n WHERE n.name = e.name AND n.ends > e.ends ORDER BY n.ends DESC LIMIT 1
            ))
        );
        SELECT revision, value = r.value AND timeline = own_timeline AS is_own, ends
        INTO held FROM cluster_entry WHERE name = r.name FOR UPDATE;
        SELECT ends INTO renewed FROM cluster_renewal
        WHERE name = r.name AND ends > held.ends ORDER BY ends DESC LIMIT 1;
        is_valid := coalesce(coalesce(renewed, held.ends) > moment, false);

        IF r.verb = 'Release' THEN
            CONTINUE WHEN (held.revision = r.revision) IS NOT TRUE;
            DELETE FROM cluster_renewal WHERE name = r.name AND ends = renewed;
            UPDATE cluster_entry SET ends = least(moment, tick), timeline = 0
            WHERE name = r.name RETURNING revision INTO entry_revision;
        ELSIF r.verb = 'Announce' AND held.revision IS NOT NULL OR r.verb = 'Acquire' AND is_valid THEN
            IF NOT held.is_own THEN
                CONTINUE WHEN r.verb = 'Acquire';
                UPDATE cluster_entry SET value = r.value, timeline = own_timeline WHERE name = r.name;
            END IF;
            BEGIN
                IF expiry > renewed THEN
                    UPDATE cluster_renewal SET ends = expiry WHERE name = r.name AND ends = renewed;
                ELSIF renewed IS NULL AND expiry > held.ends THEN
                    INSERT INTO cluster_renewal VALUES (r.name, expiry);
                END IF;
            EXCEPTION WHEN disk_full THEN
                -- This update changes no index, so it reuses the space in its page.
                DELETE FROM cluster_renewal WHERE name = r.name AND ends = renewed;
                UPDATE cluster_entry SET ends = expiry WHERE name = r.name;
            END;
            entry_revision := held.revision;
        ELSE
            CONTINUE WHEN CASE r.verb WHEN 'Write' THEN held.revision IS DISTINCT FROM r.revision
                ELSE r.revision IS NOT NULL END;

            SELECT 1 + greatest(highest, max(revision), (date_part('epoch', moment) * 1000)::bigint)
            INTO highest FROM cluster_entry WHERE name > '$clock';
            IF held.revision IS NULL THEN
                INSERT INTO cluster_entry VALUES (r.name, highest, r.value, expiry, own_timeline)
                ON CONFLICT DO NOTHING RETURNING revision INTO entry_revision;
            ELSE
                DELETE FROM cluster_renewal WHERE name = r.name AND ends = renewed;
                UPDATE cluster_entry SET revision = highest, value = r.value, ends = expiry, timeline = own_timeline
                WHERE name = r.name RETURNING revision INTO entry_revision;
            END IF;
        END IF;
        IF entry_revision IS NOT NULL THEN
            RETURN NEXT;
        END IF;
    END LOOP;

    -- An eviction locks rows out of order, so it comes last, and gives up if one of them is locked.
    FOR r IN
        SELECT u.nth, u.name, u.holder, e.name AS session, e.revision AS token, e.part
        FROM unnest(verbs, names, contents, revisions) WITH ORDINALITY u (verb, name, holder, revision, nth), LATERAL (
            SELECT name, revision, substring(encode(value, 'escape') FROM evictable)::bigint * interval '1 ms' AS part
            FROM cluster_entry WHERE name > 'sharding/' AND name < 'sharding0' AND position(u.holder IN value) = 1
                AND ends IS NOT NULL OFFSET 0
        ) e WHERE u.verb = 'Release' AND u.revision IS NULL AND e.part > interval '0'
    LOOP
        <<eviction>>
        BEGIN
            -- The first pass takes no lock, so a replica that keeps renewing is never delayed. A
            -- standby may lack the latest renewals, so silence in another timeline proves nothing.
            FOR pass IN 1 .. 2 LOOP
                SELECT coalesce((
                    SELECT n.ends FROM cluster_renewal n WHERE n.name = e.name AND n.ends > e.ends ORDER BY n.ends DESC LIMIT 1
                ), ends) INTO expiry
                FROM cluster_entry e WHERE name = r.session AND revision = r.token AND timeline = own_timeline;
                EXIT eviction WHEN (expiry <= moment + r.part) IS NOT TRUE;
                EXIT eviction WHEN NOT pg_try_advisory_xact_lock(eviction_lock);
                PERFORM FROM cluster_entry WHERE name = r.session FOR UPDATE NOWAIT;
            END LOOP;

            PERFORM FROM cluster_entry WHERE name = 'eviction' FOR UPDATE NOWAIT;
            INSERT INTO cluster_entry AS e VALUES ('eviction', 0, '0', expiry, own_timeline)
            ON CONFLICT (name) DO UPDATE SET ends = greatest(e.ends, expiry), timeline = own_timeline;

            FOR held IN
                SELECT name FROM cluster_entry
                WHERE name IN (r.name, r.session, regexp_replace(r.session, '/node/[^/]*$', '/planner'))
                    AND (name = r.name OR position(r.holder IN value) = 1)
                FOR UPDATE NOWAIT
            LOOP
                DELETE FROM cluster_renewal WHERE name = held.name AND ends = (
                    SELECT n.ends FROM cluster_renewal n WHERE n.name = held.name ORDER BY n.ends DESC LIMIT 1
                );
                UPDATE cluster_entry SET ends = least(moment, tick), timeline = 0 WHERE name = held.name;
            END LOOP;
            RETURN QUERY SELECT r.nth, r.name, r.token, ''::bytea;
        EXCEPTION WHEN lock_not_available OR disk_full THEN
            -- Nothing has changed. The caller asks again, or the session expires.
        END;
    END LOOP;

    IF is_ticking THEN
        FOR r IN
            SELECT name, ends, timeline FROM cluster_entry e
            WHERE name > '$clock' AND ends <= moment AND CASE timeline WHEN 0 THEN ends < moment - retention ELSE coalesce((
                SELECT n.ends FROM cluster_renewal n WHERE n.name = e.name AND n.ends > e.ends ORDER BY n.ends DESC LIMIT 1
            ), ends) <= moment END
            FOR UPDATE SKIP LOCKED
        LOOP
            -- A renewal may have committed just before the lock was taken.
            SELECT ends INTO renewed FROM cluster_renewal
            WHERE name = r.name AND ends > r.ends ORDER BY ends DESC LIMIT 1;
            CONTINUE WHEN renewed > moment;
            DELETE FROM cluster_renewal WHERE name = r.name AND ends = renewed;
            IF r.timeline = 0 THEN
                DELETE FROM cluster_entry WHERE name = r.name;
            ELSE
                UPDATE cluster_entry SET ends = coalesce(renewed, ends), timeline = 0 WHERE name = r.name;
            END IF;
        END LOOP;
    END IF;
    FOR r IN
        SELECT * FROM unnest(verbs, names) WITH ORDINALITY u (verb, name, nth) WHERE u.verb = 'List'
    LOOP
        RETURN QUERY SELECT r.nth, name, revision, value FROM cluster_entry
        WHERE name >= r.name AND name < left(r.name, -1) || chr(ascii(right(r.name, 1)) + 1)
            AND timeline = own_timeline AND ends IS NOT NULL;
    END LOOP;
    request := 0;
    RETURN NEXT;
END
$$;

-- Only a role that may write the table sees the secrets. Running replicas wait while this waits for
-- its lock, so it gives up quickly, and the next replica that starts tries again.
DO $$
DECLARE
    timeout_before constant text := current_setting('lock_timeout');
BEGIN
    IF NOT (SELECT relrowsecurity FROM pg_class WHERE oid = 'cluster_entry'::regclass) THEN
        PERFORM set_config('lock_timeout', '300', true);
        ALTER TABLE cluster_entry ENABLE ROW LEVEL SECURITY;
        DROP POLICY IF EXISTS secrets ON cluster_entry;
        CREATE POLICY secrets ON cluster_entry
            USING (name <> 'secrets' OR has_table_privilege('cluster_entry'::regclass, 'UPDATE'));
        PERFORM set_config('lock_timeout', timeout_before, true);
    END IF;
EXCEPTION WHEN lock_not_available THEN
    RAISE WARNING 'failed to hide the secrets in cluster_entry, because a long transaction uses the table';
END
$$;
