-- Does what {schema}.rows_write() does for the ordinary commits of many stores, and changes only
-- their heads and their new rows. It returns the numbers of the commits that it has made. It skips
-- a commit in any doubt, and the function then finds the reason.
WITH head AS (
    UPDATE {schema}.store_head h
    SET lap = c.commits / 32, commits = c.commits, tag = c.tag, header = c.header
    FROM (
        SELECT unnest($1) AS nth, unnest($2) AS name, unnest($3) AS epoch, unnest($4) AS stamp,
            unnest($6) AS commits, unnest($7) AS tag, unnest($8) AS header
    ) c, LATERAL (
        -- A head that another transaction has locked or changed has an xmax, so nothing waits for it.
        SELECT o.ctid FROM {schema}.store_head o
        WHERE o.name = c.name AND o.lap = (c.commits - 1) / 32 AND o.xmax = 0 LIMIT 1
    ) o
    WHERE {guard} AND h.ctid = o.ctid AND h.commits = c.commits - 1
        AND (SELECT l.epoch = c.epoch AND l.stamp = c.stamp FROM {schema}.log l WHERE l.name = c.name)
    RETURNING c.nth
), entries AS (
    INSERT INTO {schema}.store_entry
    SELECT ($5)[nth], journal, sequence, at, written_ms, ordinal, version, checksum, kind, type, payload
    FROM (
        SELECT unnest($10) AS nth, unnest($11) AS journal, unnest($12) AS sequence, unnest($13) AS at,
            unnest($14) AS written_ms, unnest($15) AS ordinal, unnest($16) AS version,
            unnest($17) AS checksum, unnest($18) AS kind, unnest($19) AS type, unnest($20) AS payload
    ) e WHERE nth = ANY (ARRAY(SELECT nth FROM head))
-- The next part is left out if no commit creates or erases a journal.
-- journals
), journals AS (
    SELECT ($5)[nth] AS store, number, created, nullif(erased, -1) AS erased, nullif(part, -1), resident = 1, name
    FROM (
        SELECT unnest($21) AS nth, unnest($22) AS number, unnest($23) AS created, unnest($24) AS erased,
            unnest($25) AS part, unnest($26) AS resident, unnest($27) AS name
    ) j WHERE nth = ANY (ARRAY(SELECT nth FROM head))
), erasures AS (
    INSERT INTO {schema}.store_journal SELECT * FROM journals WHERE erased IS NOT NULL
    ON CONFLICT (store, number) DO UPDATE SET erased = excluded.erased RETURNING 1
), creations AS (
    -- The count makes the erasures go first, because a commit can use their names again.
    INSERT INTO {schema}.store_journal
    SELECT * FROM journals WHERE erased IS NULL AND (SELECT count(*) FROM erasures) >= 0
-- journals
)
SELECT ARRAY(SELECT nth FROM head),
    CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', 'on', true) END
