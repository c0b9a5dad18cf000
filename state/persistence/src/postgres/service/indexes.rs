//! Checks that a schema has the indexes of `schema.sql` and `rows.sql`.
//!
//! An operator may rebuild an index under another name, so an index is also found by its definition.

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use crate::postgres::failure::Failure;
use crate::postgres::rows::tables;
use crate::postgres::schema::Schema;

struct Index {
    name: &'static str,
    /// The table, the key columns and the predicate, as [`EXISTING`] writes them.
    definition: &'static str,
    is_unique: bool,
}

const fn plain(name: &'static str, definition: &'static str) -> Index {
    Index {
        name,
        definition,
        is_unique: false,
    }
}

const fn unique(name: &'static str, definition: &'static str) -> Index {
    Index {
        is_unique: true,
        ..plain(name, definition)
    }
}

const OF_LOGS: &[Index] = &[
    unique("log_pkey", "log (name)"),
    unique("file_pkey", "file (log, name)"),
    unique("chunk_pkey", "chunk (file, at)"),
];

const OF_ROWS: &[Index] = &[
    unique("store_head_pkey", "store_head (name, lap)"),
    unique("store_journal_pkey", "store_journal (store, number)"),
    unique(
        "store_journal_name",
        "store_journal (store, name) WHERE (erased IS NULL)",
    ),
    plain(
        "store_journal_part",
        "store_journal (store, part, number) WHERE (part IS NOT NULL)",
    ),
    plain(
        "store_journal_resident",
        "store_journal (store) WHERE is_resident",
    ),
    unique(
        "store_entry_pkey",
        "store_entry (store, journal, kind, sequence, position)",
    ),
    plain(
        "store_entry_position",
        "store_entry (store, position) WHERE (position > 0)",
    ),
];

/// Lists the usable indexes of a schema. Quotes are removed, because a setting can add them.
const EXISTING: &str = r#"
    SELECT c.relname::text, i.indisunique, concat(t.relname, ' (', (
        SELECT string_agg(a.attname, ', ' ORDER BY k.nth)
        FROM unnest(i.indkey) WITH ORDINALITY k (number, nth)
        JOIN pg_catalog.pg_attribute a ON a.attrelid = t.oid AND a.attnum = k.number
        WHERE k.nth <= i.indnkeyatts
    ), ')', ' WHERE ' || replace(pg_get_expr(i.indpred, t.oid), '"', ''))
    FROM pg_catalog.pg_index i
    JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
    JOIN pg_catalog.pg_class t ON t.oid = i.indrelid
    JOIN pg_catalog.pg_namespace n ON n.oid = t.relnamespace
    JOIN pg_catalog.pg_am m ON m.oid = c.relam
    WHERE n.nspname = $1 AND i.indisvalid AND i.indexprs IS NULL AND m.amname = 'btree'"#;

/// Describes the first index that is missing, with the statement that creates it.
pub(super) async fn first_missing(
    client: &Client,
    schema: &Schema,
) -> Result<Option<String>, Failure> {
    let mut missing: Vec<&Index> = OF_LOGS.iter().collect();
    // The tables for rows are optional, so their absence is not a missing index.
    if tables::exist(client, schema).await? {
        missing.extend(OF_ROWS);
    }

    for row in client
        .query_typed(EXISTING, &[(&schema.name(), Type::TEXT)])
        .await?
    {
        let name: &str = row.try_get(0)?;
        let is_unique: bool = row.try_get(1)?;
        let definition: &str = row.try_get(2)?;
        // `EXISTING` omits invalid indexes, so those remain missing.
        missing.retain(|index| {
            let is_equivalent = index.definition == definition && index.is_unique == is_unique;
            index.name != name && !is_equivalent
        });
    }

    Ok(missing.first().map(|index| {
        let Index {
            name,
            definition,
            is_unique,
        } = index;
        let kind = if *is_unique { "UNIQUE INDEX" } else { "INDEX" };
        format!(
            "the index {name} is missing or invalid; if a dump is being restored, wait for its \
             end, and otherwise run: CREATE {kind} ON {schema}.{definition}"
        )
    }))
}
