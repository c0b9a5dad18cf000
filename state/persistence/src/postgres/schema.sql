-- The tables and functions of Treewarden stores, format 2. They are created in the first schema of
-- the search path, and hold any number of stores. `treewarden store schema` prints this file
-- together with the statements that create the schema and grant the privileges.

-- The format of this schema. Every release reads it before it opens a store.
CREATE VIEW store AS SELECT 2 AS format;

-- One row for each store. A change locks this row until it commits.
CREATE TABLE log (
    name text COLLATE "C" PRIMARY KEY,
    epoch bigint NOT NULL,          -- Increases each time the store is opened.
    stamp bigint NOT NULL,          -- A random number that only the current writer knows.
    home text NOT NULL DEFAULT '',  -- The server and the timeline that the store was last opened on.
    mark bytea                      -- The newest file, to detect that it was lost.
);

CREATE TABLE file (
    log text COLLATE "C",
    name text COLLATE "C",
    id bigint NOT NULL,
    PRIMARY KEY (log, name)
);

-- The bytes of all files. Two full rows fill a page, so they are not compressed or moved to TOAST.
CREATE TABLE chunk (
    file bigint,
    at bigint,
    bytes bytea NOT NULL,
    PRIMARY KEY (file, at)
);
ALTER TABLE chunk ALTER bytes SET STORAGE PLAIN;

-- Each function handles the requests of many stores. Its arrays have one element for each request,
-- and each result row starts with the number of its request. The functions run with the caller's
-- privileges. The caller passes the name of the schema, so the schema can be renamed.
--
-- The functions skip a store whose row is locked, so they cannot deadlock. Their plans are cached
-- for the session, and must remain valid while the tables grow.

-- Appends to files. A request is accepted if its writer is not fenced and the file ends at its
-- offset. Returns the accepted requests.
CREATE FUNCTION log_append(
    schema_name text, requests bigint[],
    logs text[], stamps bigint[], files bigint[], offsets bigint[], parts bytea[]
) RETURNS TABLE (request bigint)
LANGUAGE plpgsql
SET search_path = pg_catalog SET lock_timeout = 100
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off
AS $$
DECLARE
    setting text := set_config('search_path', schema_name || ', pg_temp', true);
BEGIN
    IF current_setting('synchronous_commit') = 'off' THEN
        setting := set_config('synchronous_commit', 'on', true);
    END IF;
    RETURN QUERY
    WITH accepted AS MATERIALIZED (
        SELECT i
        FROM generate_subscripts(requests, 1) i,
        LATERAL (
            SELECT FROM log l WHERE l.name = logs[i] AND l.stamp = stamps[i] FOR UPDATE SKIP LOCKED
        ) locked
        WHERE offsets[i] = coalesce((
            SELECT c.at + length(c.bytes) FROM chunk c
            WHERE c.file = files[i] ORDER BY c.at DESC LIMIT 1
        ), 0)
    ), inserted AS (
        INSERT INTO chunk (file, at, bytes)
        SELECT files[i], offsets[i] + start, substr(parts[i], start + 1, 4000)
        FROM (SELECT i, generate_series(0, length(parts[i]) - 1, 4000) AS start FROM accepted) starts
    )
    SELECT requests[i] FROM accepted;
END $$;

-- Makes all other changes. Each one replaces the stamp with the next stamp, so a repeated request
-- has no effect.
--
--   action          subject    number
--   claim                      The new epoch is higher than this one.
--   wait and claim             The same. It waits for the lock, and must be the only request.
--   check                      The id of a file whose length is returned.
--   create          A file     (The next stamp becomes the id of the file.)
--   truncate        A file     The new length.
--   remove          A file
--   settle          The home
--   mark
CREATE FUNCTION log_change(
    schema_name text, requests bigint[],
    logs text[], actions text[], stamps bigint[], next_stamps bigint[],
    subjects text[], numbers bigint[], marks bytea[]
) RETURNS TABLE (
    request bigint, outcome text, log_epoch bigint, log_home text, here text, file_length bigint
)
LANGUAGE plpgsql
SET search_path = pg_catalog SET lock_timeout = 100
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off
AS $$
DECLARE
    setting text := set_config('search_path', schema_name || ', pg_temp', true);
    is_claim boolean;
    log_stamp bigint;
    file_id bigint;
BEGIN
    IF current_setting('synchronous_commit') = 'off' THEN
        setting := set_config('synchronous_commit', 'on', true);
    END IF;
    FOR i IN 1 .. cardinality(requests) LOOP
        request := requests[i];
        outcome := 'done';
        file_length := NULL;
        is_claim := actions[i] IN ('claim', 'wait and claim');

        IF is_claim AND here IS NULL THEN
            -- The name of a WAL file starts with the timeline, which each promotion changes.
            BEGIN
                SELECT concat_ws('/', s.system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8),
                                 d.oid, schema_name::regnamespace::oid)
                INTO here FROM pg_control_system() s, pg_database d WHERE d.datname = current_database();
            EXCEPTION WHEN OTHERS THEN
                here := '';
            END;
        END IF;
        IF is_claim AND NOT EXISTS (SELECT FROM log l WHERE l.name = logs[i]) THEN
            -- Without this lock, the insert would wait for another transaction's insert.
            IF pg_try_advisory_xact_lock(hashtextextended(schema_name || logs[i], 0)) THEN
                INSERT INTO log (name, epoch, stamp) VALUES (logs[i], 0, 0) ON CONFLICT DO NOTHING;
            END IF;
        END IF;
        IF actions[i] = 'wait and claim' THEN
            setting := set_config('lock_timeout', '1s', true);
            PERFORM FROM log l WHERE l.name = logs[i] FOR UPDATE;
        END IF;

        SELECT l.epoch, l.stamp, l.home INTO log_epoch, log_stamp, log_home
        FROM log l WHERE l.name = logs[i] FOR UPDATE SKIP LOCKED;
        IF NOT FOUND THEN
            outcome := CASE WHEN is_claim OR EXISTS (SELECT FROM log l WHERE l.name = logs[i])
                       THEN 'locked' ELSE 'no store' END;
        ELSIF is_claim THEN
            IF log_stamp <> next_stamps[i] THEN
                log_epoch := greatest(log_epoch, numbers[i]) + 1;
                UPDATE log l SET epoch = log_epoch, stamp = next_stamps[i] WHERE l.name = logs[i];
            END IF;
        ELSIF log_stamp <> stamps[i] THEN
            outcome := CASE log_stamp WHEN next_stamps[i] THEN 'done' ELSE 'stale' END;
        ELSIF actions[i] = 'check' THEN
            file_length := coalesce((
                SELECT c.at + length(c.bytes) FROM chunk c
                WHERE c.file = numbers[i] ORDER BY c.at DESC LIMIT 1
            ), 0);
        ELSE
            SELECT f.id INTO file_id FROM file f WHERE f.log = logs[i] AND f.name = subjects[i];
            CASE
            WHEN actions[i] = 'create' AND file_id IS NOT NULL THEN
                outcome := 'exists';
            WHEN actions[i] IN ('truncate', 'remove') AND file_id IS NULL THEN
                outcome := 'no file';
            WHEN actions[i] = 'create' THEN
                INSERT INTO file (log, name, id) VALUES (logs[i], subjects[i], next_stamps[i]);
            WHEN actions[i] = 'truncate' THEN
                DELETE FROM chunk c WHERE c.file = file_id AND c.at >= numbers[i];
                UPDATE chunk c SET bytes = substr(c.bytes, 1, (numbers[i] - c.at)::int)
                WHERE c.file = file_id AND c.at + length(c.bytes) > numbers[i]
                AND c.at = (SELECT m.at FROM chunk m WHERE m.file = file_id ORDER BY m.at DESC LIMIT 1);
            WHEN actions[i] = 'remove' THEN
                DELETE FROM chunk c WHERE c.file = file_id;
                DELETE FROM file f WHERE f.log = logs[i] AND f.name = subjects[i];
            WHEN actions[i] IN ('settle', 'mark') THEN
                NULL;
            END CASE;
            IF outcome = 'done' THEN
                UPDATE log l SET
                    stamp = next_stamps[i],
                    home = CASE actions[i] WHEN 'settle' THEN subjects[i] ELSE l.home END,
                    mark = CASE actions[i] WHEN 'mark' THEN marks[i] ELSE l.mark END
                WHERE l.name = logs[i];
            END IF;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Returns a row for each file of a store, or a row without a file if the store has none.
CREATE FUNCTION log_list(schema_name text, requests bigint[], logs text[])
RETURNS TABLE (request bigint, log_mark bytea, file_name text, file_id bigint, file_length bigint)
LANGUAGE plpgsql
SET search_path = pg_catalog SET lock_timeout = 100
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off
AS $$
DECLARE
    setting text := set_config('search_path', schema_name || ', pg_temp', true);
BEGIN
    FOR i IN 1 .. cardinality(requests) LOOP
        RETURN QUERY
        SELECT requests[i], l.mark, f.name, f.id, coalesce((
            SELECT c.at + length(c.bytes) FROM chunk c WHERE c.file = f.id ORDER BY c.at DESC LIMIT 1
        ), 0)
        FROM log l LEFT JOIN file f ON f.log = l.name WHERE l.name = logs[i];
    END LOOP;
END $$;

-- Returns the chunks that overlap a range of a file, or a row without a chunk if none does.
CREATE FUNCTION log_read(
    schema_name text, requests bigint[],
    logs text[], names text[], files bigint[], starts bigint[], ends bigint[]
) RETURNS TABLE (request bigint, chunk_at bigint, chunk_bytes bytea)
LANGUAGE plpgsql
SET search_path = pg_catalog SET lock_timeout = 100
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off
AS $$
DECLARE
    setting text := set_config('search_path', schema_name || ', pg_temp', true);
BEGIN
    FOR i IN 1 .. cardinality(requests) LOOP
        RETURN QUERY
        SELECT requests[i], c.at, c.bytes
        FROM file f LEFT JOIN chunk c ON c.file = files[i] AND c.at < ends[i] AND c.at >= coalesce((
            SELECT m.at FROM chunk m
            WHERE m.file = files[i] AND m.at <= starts[i] ORDER BY m.at DESC LIMIT 1
        ), 0)
        WHERE f.log = logs[i] AND f.name = names[i] AND f.id = files[i];
    END LOOP;
END $$;
