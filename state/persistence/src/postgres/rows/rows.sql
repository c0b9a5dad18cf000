-- The tables in which an app keeps its journals as rows. They extend the tables of format 2, whose
-- table `log` has the fencing epoch of each store.

-- One row for each store. Of 32 commits, 31 change no indexed column, so their updates are HOT. The
-- other one changes `lap`, so that no lookup visits all versions that a long transaction retains.
CREATE TABLE store_head (
    name text COLLATE "C",
    lap bigint,
    id bigint NOT NULL,
    commits bigint NOT NULL,
    tag bigint NOT NULL,    -- A random number that identifies the last commit.
    header bytea NOT NULL,  -- The next position, the histories and the retained segments.
    is_live boolean NOT NULL DEFAULT false,  -- Whether the store has the marker and the journal -1.
    PRIMARY KEY (name, lap)
) WITH (fillfactor = 10);

-- Names are UTF-8 in a bytea, because a key can contain any character, whatever the database's encoding.
CREATE TABLE store_journal (
    store bigint,
    number bigint,
    created bigint NOT NULL,        -- The positions of its first entry and of its deletion.
    erased bigint,
    part integer,                   -- Its range in a backup.
    is_resident boolean NOT NULL,   -- Whether the owner loads it when it opens the store.
    name bytea NOT NULL,
    PRIMARY KEY (store, number)
);
CREATE UNIQUE INDEX store_journal_name ON store_journal (store, name) WHERE erased IS NULL;
CREATE INDEX store_journal_part ON store_journal (store, part, number) WHERE part IS NOT NULL;
CREATE INDEX store_journal_resident ON store_journal (store) WHERE is_resident;

-- Entries are never updated. The owner deletes replaced ones when no reader needs them.
CREATE TABLE store_entry (
    store bigint,
    journal bigint,
    sequence bigint,
    position bigint,                -- Orders the transactions of a store. 0 if it is unknown.
    written_ms bigint NOT NULL,
    ordinal integer NOT NULL,       -- Orders the entries of a transaction.
    version integer NOT NULL,
    checksum integer NOT NULL,
    kind smallint,                  -- See the view store_history.
    type bytea NOT NULL,
    payload bytea NOT NULL,
    PRIMARY KEY (store, journal, kind, sequence, position)
) WITH (autovacuum_vacuum_scale_factor = 0.05);
ALTER TABLE store_entry ALTER payload SET STORAGE EXTERNAL;
CREATE INDEX store_entry_position ON store_entry (store, position) WHERE position > 0;

-- For people: SELECT * FROM store_history WHERE journal = 'accounts/7' ORDER BY sequence
CREATE VIEW store_history AS
SELECT
    h.name AS store, j.name AS journal, e.sequence,
    (ARRAY['event', 'state', 'snapshot', 'trimmed', 'reached', 'erased'])[e.kind] AS kind,
    encode(e.type, 'escape') AS type, e.version,
    to_timestamp(nullif(e.written_ms, 0) / 1000.0) AS written_at, e.position, e.payload
FROM store_head h
JOIN store_journal j ON j.store = h.id AND j.erased IS NULL
JOIN store_entry e ON e.store = j.store AND e.journal = j.number;

-- A release that cannot read rows refuses the schema as soon as one store has them.
CREATE OR REPLACE VIEW store AS
SELECT CASE WHEN EXISTS (SELECT FROM file WHERE name = 'rows-format-1') THEN 3 ELSE 2 END AS format;

-- The functions follow the conventions of those for the log. Plans are cached while the tables are
-- still empty, so each query has an order or a condition that only the intended index provides.

-- Makes one commit for each store. `j_of` and `e_of` have the index of each row's request.
CREATE FUNCTION rows_write(
    schema_name text, requests bigint[], logs text[], epochs bigint[], stamps bigint[],
    ids bigint[], counts bigint[], tags bigint[], headers bytea[], markers bigint[],
    j_of bigint[], j_numbers bigint[], j_created bigint[], j_erased bigint[], j_parts bigint[],
    j_resident bigint[], j_names bytea[],
    e_of bigint[], e_journals bigint[], e_sequences bigint[], e_positions bigint[], e_times bigint[],
    e_ordinals bigint[], e_versions bigint[], e_checksums bigint[], e_kinds bigint[],
    e_types bytea[], e_payloads bytea[]
) RETURNS TABLE (request bigint, outcome text, log_epoch bigint)
LANGUAGE plpgsql
SET search_path = pg_catalog SET lock_timeout = 100
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $$
DECLARE
    setting text := set_config('search_path', schema_name || ', pg_temp', true);
    accepted bigint[];
    log_stamp bigint;
    head record;
BEGIN
    IF current_setting('synchronous_commit') = 'off' THEN
        setting := set_config('synchronous_commit', 'on', true);
    END IF;
    FOR i IN 1 .. cardinality(requests) LOOP
        request := requests[i];
        outcome := 'done';
        -- The stamp is 0 from the end of a timeline until the next claim. A conversion passes -1,
        -- because the running log changes the stamp.
        SELECT l.epoch, l.stamp INTO log_epoch, log_stamp
        FROM log l WHERE l.name = logs[i] FOR UPDATE SKIP LOCKED;
        IF NOT FOUND THEN
            outcome := CASE WHEN EXISTS (SELECT FROM log l WHERE l.name = logs[i]) THEN 'locked' ELSE 'lost' END;
        ELSIF log_epoch <> epochs[i] OR log_stamp = 0 OR stamps[i] NOT IN (log_stamp, -1) THEN
            outcome := 'stale';
        ELSE
            IF counts[i] = 1 THEN
                INSERT INTO store_head SELECT logs[i], 0, ids[i], 1, tags[i], headers[i]
                WHERE NOT EXISTS (SELECT FROM store_head h WHERE h.name = logs[i]);
            ELSE
                UPDATE store_head h
                SET lap = counts[i] / 32, id = ids[i], commits = counts[i], tag = tags[i], header = headers[i]
                WHERE h.name = logs[i] AND h.lap = (counts[i] - 1) / 32 AND h.commits = counts[i] - 1;
            END IF;
            IF FOUND THEN
                accepted[i] := ids[i];
                IF markers[i] = 1 THEN
                    INSERT INTO file (log, name, id) VALUES (logs[i], 'rows-format-1', tags[i]);
                    -- Without this row, an emptied table would look like a store without journals.
                    INSERT INTO store_journal VALUES (ids[i], -1, 0, 0, NULL, false, '');
                    UPDATE store_head h SET is_live = true WHERE h.name = logs[i];
                END IF;
            ELSE
                -- The lock makes this transaction wait until an earlier attempt is durable.
                SELECT h.commits, h.tag INTO head FROM store_head h WHERE h.name = logs[i];
                outcome := CASE WHEN head.tag = tags[i] THEN 'done'
                    WHEN head.commits >= counts[i] THEN 'overtaken' ELSE 'lost' END;
            END IF;
        END IF;
        RETURN NEXT;
    END LOOP;
    IF cardinality(j_of) > 0 THEN
        INSERT INTO store_journal
        SELECT * FROM (
            SELECT accepted[unnest(j_of)] AS id, unnest(j_numbers), unnest(j_created), nullif(unnest(j_erased), -1),
                nullif(unnest(j_parts), -1), unnest(j_resident) = 1, unnest(j_names)
        ) j WHERE j.id IS NOT NULL
        ON CONFLICT (store, number) DO UPDATE SET erased = excluded.erased WHERE excluded.erased IS NOT NULL;
    END IF;
    INSERT INTO store_entry
    SELECT * FROM (
        SELECT accepted[unnest(e_of)] AS id, unnest(e_journals), unnest(e_sequences), unnest(e_positions),
            unnest(e_times), unnest(e_ordinals), unnest(e_versions), unnest(e_checksums), unnest(e_kinds),
            unnest(e_types), unnest(e_payloads)
    ) e WHERE e.id IS NOT NULL;
END $$;

-- Runs queries in one snapshot. Each request takes its share of `all_numbers` and `all_names`, as
-- `n` and `names`. A result row is an entry, or has one of these kinds:
--
--   kind   meaning                  sequence     position   type   payload
--    0     A journal                erased       created    name
--   -1     The header               commits                        header
--   -2     The reader is outdated   the epoch
--   -3     The end of the search                 position
--   -4     The journals are missing
CREATE FUNCTION rows_read(
    schema_name text, requests bigint[], logs text[], epochs bigint[], counts bigint[], actions text[],
    number_counts bigint[], all_numbers bigint[], name_counts bigint[], all_names bytea[]
) RETURNS TABLE (
    request bigint, kind smallint, journal bigint, sequence bigint, at bigint, type bytea,
    payload bytea, written_ms bigint, ordinal integer, version integer, checksum integer
)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog SET lock_timeout = 100
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET jit = off
AS $$
DECLARE
    setting text := set_config('search_path', schema_name || ', pg_temp', true);
    numbers_used integer := 0;
    names_used integer := 0;
    n bigint[];
    names bytea[];
    log_name text;
    log_epoch bigint;
    own bigint;
    own_commits bigint;
    is_emptied boolean;
    stop bigint;
    chosen bigint[];
    size bigint;
    covered bigint;
    r record;
BEGIN
    FOR i IN 1 .. cardinality(requests) LOOP
        request := requests[i];
        payload := NULL;
        n := all_numbers[numbers_used + 1 : numbers_used + number_counts[i]];
        names := all_names[names_used + 1 : names_used + name_counts[i]];
        numbers_used := numbers_used + number_counts[i];
        names_used := names_used + name_counts[i];
        chosen := '{}';
        size := 0;
        IF log_name IS DISTINCT FROM logs[i] THEN
            log_name := logs[i];
            SELECT l.epoch, h.id, coalesce(h.commits, 0),
                h.is_live AND (SELECT j.number FROM store_journal j WHERE j.store = h.id AND j.number = -1) IS NULL
            INTO log_epoch, own, own_commits, is_emptied
            FROM log l LEFT JOIN (
                SELECT h.id, h.commits, h.is_live FROM store_head h WHERE h.name = log_name ORDER BY h.lap DESC LIMIT 1
            ) h ON true WHERE l.name = log_name;
        END IF;
        IF log_epoch IS DISTINCT FROM epochs[i] OR own_commits < counts[i] THEN
            kind := -2;
            sequence := log_epoch;
            RETURN NEXT;
            CONTINUE;
        ELSIF is_emptied THEN
            kind := -4;
            RETURN NEXT;
            CONTINUE;
        END IF;

        -- A search of the positions from n[2] to n[3] visits a bounded number of entries.
        stop := NULL;
        IF actions[i] IN ('changes', 'changed') THEN
            stop := coalesce((
                SELECT e.position + 1 FROM store_entry e
                WHERE e.store = own AND e.position > 0 AND e.position >= n[2] AND e.position < n[3]
                ORDER BY e.position OFFSET 16384 LIMIT 1
            ), n[3]);
        END IF;

        CASE actions[i]
        WHEN 'named' THEN -- n: the position of the heads, and optionally the size of the payloads
            chosen := ARRAY(
                SELECT j.number FROM unnest(names) wanted, LATERAL (
                    SELECT j.number FROM store_journal j
                    WHERE j.store = own AND j.erased IS NULL AND j.name BETWEEN wanted AND wanted
                    ORDER BY j.name LIMIT 1
                ) j
            );
            -- An activation also gets the newest state or snapshot, and the events after it.
            IF n[2] > 0 AND cardinality(chosen) = 1 THEN
                covered := 0;
                <<activation>>
                FOR k IN REVERSE 3 .. 1 LOOP
                    FOR kind, journal, sequence, at, type, payload, written_ms, ordinal, version, checksum IN
                        (SELECT e.kind, e.journal, e.sequence, e.position, e.type, e.payload, e.written_ms, e.ordinal, e.version, e.checksum
                        FROM store_entry e WHERE k > 1 AND e.store = own AND e.journal = chosen[1] AND e.kind = k
                        ORDER BY e.sequence DESC, e.position DESC LIMIT 1)
                        UNION ALL
                        (SELECT e.kind, e.journal, e.sequence, e.position, e.type, e.payload, e.written_ms, e.ordinal, e.version, e.checksum
                        FROM store_entry e WHERE k = 1 AND e.store = own AND e.journal = chosen[1] AND e.kind = 1 AND e.sequence > covered
                        ORDER BY e.sequence)
                    LOOP
                        size := size + 64 + length(payload);
                        EXIT activation WHEN size > n[2];
                        RETURN NEXT;
                        EXIT activation WHEN k = 2;
                        covered := sequence;
                    END LOOP;
                END LOOP;
            END IF;
        WHEN 'entries' THEN -- n: the size, and then the journal, kind, first, last and position of each span
            <<spans>>
            FOR s IN 2 .. cardinality(n) BY 5 LOOP
                FOR kind, journal, sequence, at, type, payload, written_ms, ordinal, version, checksum IN
                    SELECT e.kind, e.journal, e.sequence, e.position, e.type, e.payload, e.written_ms, e.ordinal, e.version, e.checksum
                    FROM store_entry e
                    WHERE e.store = own AND e.journal = n[s] AND e.kind = n[s + 1]
                        AND e.sequence BETWEEN n[s + 2] AND n[s + 3] AND n[s + 4] IN (-1, e.position)
                    ORDER BY e.sequence
                LOOP
                    RETURN NEXT;
                    size := size + 64 + length(payload);
                    EXIT spans WHEN size >= n[1];
                END LOOP;
            END LOOP;
        WHEN 'changes' THEN -- n: the size, and a range of positions
            journal := NULL;
            FOR r IN
                SELECT e.*, j.name FROM store_entry e, LATERAL (
                    SELECT j.name FROM store_journal j WHERE j.store = own AND j.number = e.journal LIMIT 1
                ) j
                WHERE e.store = own AND e.position > 0 AND e.position >= n[2] AND e.position < stop
                    AND e.kind + 0 IN (1, 2, 6) AND substr(j.name, 1, length(names[1])) = names[1]
                ORDER BY e.position
            LOOP
                IF size >= n[1] AND r.position > at THEN
                    stop := r.position;
                    EXIT;
                END IF;
                IF journal IS DISTINCT FROM r.journal THEN
                    kind := 0; journal := r.journal; sequence := NULL; at := NULL; type := r.name; payload := NULL;
                    RETURN NEXT;
                END IF;
                kind := r.kind; sequence := r.sequence; at := r.position; type := r.type; payload := r.payload;
                written_ms := r.written_ms; ordinal := r.ordinal; version := r.version; checksum := r.checksum;
                RETURN NEXT;
                size := size + 64 + length(payload);
            END LOOP;
        WHEN 'forward' THEN -- n: the limit
            RETURN QUERY
            SELECT request, 0::smallint, j.number, j.erased, j.created, j.name, NULL::bytea, NULL::bigint, NULL::int, NULL::int, NULL::int
            FROM store_journal j
            WHERE j.store = own AND j.erased IS NULL AND j.name >= names[1] AND j.name < names[2]
                AND (SELECT true FROM store_entry e WHERE e.store = own AND e.journal = j.number AND e.sequence > 0 LIMIT 1)
            ORDER BY j.name LIMIT n[1];
        WHEN 'backward' THEN
            RETURN QUERY
            SELECT request, 0::smallint, j.number, j.erased, j.created, j.name, NULL::bytea, NULL::bigint, NULL::int, NULL::int, NULL::int
            FROM store_journal j
            WHERE j.store = own AND j.erased IS NULL AND j.name >= names[1] AND j.name < names[2]
                AND (SELECT true FROM store_entry e WHERE e.store = own AND e.journal = j.number AND e.sequence > 0 LIMIT 1)
            ORDER BY j.name DESC LIMIT n[1];
        WHEN 'page' THEN -- n: the position of the heads, the first journal and the limit
            chosen := ARRAY(
                SELECT j.number FROM (
                    SELECT j.*, max(j.number) OVER () AS highest FROM (
                        SELECT j.number, j.name FROM store_journal j
                        WHERE j.store = own AND j.number >= n[2] ORDER BY j.number LIMIT n[3]
                    ) j
                ) j WHERE j.number = j.highest OR substr(j.name, 1, length(names[1])) = names[1]
            );
        WHEN 'part' THEN -- n: the same, and the part
            chosen := ARRAY(
                SELECT j.number FROM store_journal j
                WHERE j.store = own AND (j.part, j.number) >= (n[4], n[2]) AND j.part <= n[4]
                ORDER BY j.part, j.number LIMIT n[3]
            );
        WHEN 'changed' THEN
            chosen := ARRAY(
                SELECT DISTINCT e.journal FROM (
                    SELECT e.journal, e.kind, e.sequence FROM store_entry e
                    WHERE e.store = own AND e.position > 0 AND e.position >= n[2] AND e.position < stop
                    ORDER BY e.position OFFSET 0
                ) e WHERE e.kind <> 1 AND (e.kind, e.sequence) <> (2, 1)
            );
        WHEN 'resident' THEN
            chosen := ARRAY(
                SELECT j.number FROM store_journal j WHERE j.store = own AND j.is_resident AND coalesce(j.erased, -1) < 0
            );
        WHEN 'header' THEN
            <<newest_head>>
            FOR kind, sequence, payload IN
                SELECT -1, h.commits, h.header FROM store_head h WHERE h.name = log_name ORDER BY h.lap DESC LIMIT 1
            LOOP
                RETURN NEXT;
            END LOOP;
        END CASE;
        IF stop IS NOT NULL THEN
            kind := -3; at := stop; payload := NULL;
            RETURN NEXT;
        END IF;

        -- The heads below the position n[1]: two snapshots, and one entry of each other kind.
        CONTINUE WHEN cardinality(chosen) = 0;
        RETURN QUERY
        SELECT request, x.kind, wanted, x.erased, x.created, x.name, NULL::bytea, NULL::bigint, NULL::int, NULL::int, NULL::int
        FROM unnest(chosen) wanted, LATERAL (
            (SELECT 0::smallint AS kind, j.erased, j.created, j.name FROM store_journal j
            WHERE j.store = own AND j.number = wanted LIMIT 1)
            UNION ALL
            SELECT k, e.sequence, e.position, NULL FROM unnest('{1,2,3,4,5}'::smallint[]) k, LATERAL (
                SELECT DISTINCT ON (e.sequence) e.sequence, e.position FROM store_entry e
                WHERE e.store = own AND e.journal = wanted AND e.kind = k AND e.position < n[1]
                ORDER BY e.sequence DESC, e.position DESC LIMIT CASE k WHEN 3 THEN 2 ELSE 1 END
            ) e
        ) x;
    END LOOP;
END $$;

-- Deletes up to 10,000 entries for each request, and returns how many of its spans are gone. A span
-- of kind 6 stands for its whole journal. The count -1 stands for all rows of a store.
-- If the database has gone back in time, the spans may be live again, and the result is null.
CREATE FUNCTION rows_delete(
    schema_name text, requests bigint[], logs text[], epochs bigint[], counts bigint[],
    ids bigint[], span_counts bigint[], n bigint[]
) RETURNS TABLE (request bigint, done bigint, log_epoch bigint)
LANGUAGE plpgsql
SET search_path = pg_catalog SET lock_timeout = 100
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $$
DECLARE
    setting text := set_config('search_path', schema_name || ', pg_temp', true);
    used integer := 0;
    remaining bigint;
    deleted bigint;
BEGIN
    IF current_setting('synchronous_commit') = 'off' THEN
        setting := set_config('synchronous_commit', 'on', true);
    END IF;
    FOR i IN 1 .. cardinality(requests) LOOP
        request := requests[i];
        log_epoch := coalesce((SELECT l.epoch FROM log l WHERE l.name = logs[i]), 0);
        done := (
            SELECT 0 FROM store_head h
            WHERE h.name = logs[i] AND h.lap >= counts[i] / 32 AND h.commits >= counts[i] AND log_epoch = epochs[i]
        );
        remaining := 10000;
        IF span_counts[i] = -1 AND done = 0 THEN
            DELETE FROM store_entry WHERE ctid = ANY (ARRAY(SELECT ctid FROM store_entry WHERE store = ids[i] LIMIT remaining));
            IF NOT FOUND THEN
                DELETE FROM store_journal WHERE ctid = ANY (ARRAY(SELECT ctid FROM store_journal WHERE store = ids[i] LIMIT remaining));
                done := (NOT FOUND)::int;
            END IF;
        END IF;
        FOR s IN used + 1 .. used + 5 * span_counts[i] BY 5 LOOP
            EXIT WHEN done IS NULL;
            IF n[s + 1] = 6 THEN
                -- The entry of the erasure is the last one, so an interrupted sweep finds the journal again.
                DELETE FROM store_entry WHERE ctid = ANY (ARRAY(
                    SELECT ctid FROM store_entry WHERE store = ids[i] AND journal = n[s] ORDER BY kind LIMIT remaining
                ));
                GET DIAGNOSTICS deleted = ROW_COUNT;
                DELETE FROM store_journal WHERE store = ids[i] AND number = n[s]
                    AND NOT EXISTS (SELECT FROM store_entry WHERE store = ids[i] AND journal = n[s] AND kind = 6);
            ELSE
                DELETE FROM store_entry WHERE ctid = ANY (ARRAY(
                    SELECT ctid FROM store_entry
                    WHERE store = ids[i] AND journal = n[s] AND kind = n[s + 1]
                        AND sequence BETWEEN n[s + 2] AND n[s + 3] AND position < n[s + 4]
                    LIMIT remaining
                ));
                GET DIAGNOSTICS deleted = ROW_COUNT;
            END IF;
            remaining := remaining - deleted;
            EXIT WHEN remaining = 0;
            done := done + 1;
        END LOOP;
        used := used + 5 * greatest(span_counts[i], 0);
        RETURN NEXT;
    END LOOP;
END $$;

-- The tables get the owner and the privileges of the table `log`, whichever role has created them.
DO $$
DECLARE
    existing record;
    granted record;
    created text;
BEGIN
    SELECT pg_get_userbyid(relowner) AS owner, relacl INTO existing FROM pg_class WHERE oid = 'log'::regclass;
    FOREACH created IN ARRAY '{store_head,store_journal,store_entry,store_history}'::text[] LOOP
        EXECUTE format('ALTER TABLE %I OWNER TO %I', created, existing.owner);
        FOR granted IN SELECT * FROM aclexplode(existing.relacl) LOOP
            EXECUTE format('GRANT %s ON %I TO %s', granted.privilege_type, created,
                CASE granted.grantee WHEN 0 THEN 'PUBLIC' ELSE granted.grantee::regrole::text END);
        END LOOP;
    END LOOP;
END $$;
