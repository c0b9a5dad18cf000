//! The SQL that creates objects beside the user's own. An app runs it at each start, and
//! `treewarden store schema` prints it.
//!
//! Each script is idempotent. If nothing is missing, it needs no privilege and locks no table.
//! Every `schema` is an SQL identifier, with quotes if it needs them.

use crate::error::warn_once;

/// The tables of an SQL inbox.
pub const INBOX_TABLES: [&str; 4] = ["inbox", "inbox_dead", "inbox_lane", "inbox_command"];
/// The table with the cursors of read models.
pub const CURSORS: &str = "treewarden_read_models";
/// The start of the name of an owner's row in [`CURSORS`].
pub const OWNER_PREFIX: &str = "$owner/";
/// The lane of the owner's row in `inbox_lane`.
pub const OWNER_LANE: i16 = -1;
/// A take-over writes this in place of the first word of an owner's record.
pub const ANY_SERVICE: &str = "*";

/// Returns an expression for a table that the schema would hide, or null.
///
/// The default search path starts with the schema that has the role's name, if the role may use it.
/// Its next `CREATE TABLE IF NOT EXISTS` then creates an empty table there. `is_granted` is whether
/// that role gets access even if it is not the current one.
#[must_use]
pub fn hidden_table(schema: &str, is_granted: bool) -> String {
    format!(
        "(SELECT min(nspname || '.' || relname)
        FROM to_regrole($n${schema}$n$) AS namesake, pg_catalog.pg_class AS tables
        JOIN pg_catalog.pg_namespace AS schemas ON schemas.oid = relnamespace
        WHERE ({is_granted} OR pg_has_role(namesake, current_user, 'USAGE'))
        AND current_setting('search_path') ~ '^\\W*[$]user'
        AND nspname = ANY (current_schemas(false)) AND nspname <> pg_get_userbyid(namesake)
        AND relkind IN ('r', 'p') AND has_table_privilege(namesake, tables.oid, 'SELECT')
        AND NOT EXISTS (SELECT FROM pg_catalog.pg_depend WHERE objid = tables.oid AND deptype = 'e'))"
    )
}

/// Logs once that an existing schema has a [`hidden_table`].
pub fn warn_of_hidden_table(schema: &str, table: &str) {
    warn_once(format!(
        "the schema {schema} heads the search path of the role with that name, so a migration can \
         hide tables such as {table}; run ALTER ROLE {schema} SET search_path = public, {schema}"
    ));
}

/// Returns the script that creates a schema, unless that has a [`hidden_table`]. The error then
/// names `setting`.
#[must_use]
pub fn schema(schema: &str, is_granted: bool, setting: &str) -> String {
    let hidden = hidden_table(schema, is_granted);
    format!(
        "DO $do$ DECLARE hidden text; BEGIN
-- Reading a table refreshes the session's cache of names, which waiting for a lock does not.
PERFORM FROM pg_catalog.pg_class LIMIT 0;
IF to_regnamespace($n${schema}$n$) IS NULL THEN
    hidden := {hidden};
    IF hidden IS NOT NULL THEN
        RAISE 'the schema % was not created, because it would head the search path of the role '
            'with that name, and could hide tables such as %; select another name with {setting}',
            $n${schema}$n$, hidden;
    END IF;
    CREATE SCHEMA {schema};
END IF;
END $do$;\n"
    )
}

/// Returns the script for an SQL inbox and its schema, whose name has no apostrophe.
#[must_use]
pub fn inbox(schema: &str) -> String {
    include_str!("inbox.sql")
        .replace("$schema", schema)
        .replace(
            "$create_schema\n",
            &self::schema(schema, true, "SqlInbox::schema"),
        )
}

/// Returns the script for the table [`CURSORS`] and its schema.
#[must_use]
pub fn cursors(schema: &str) -> String {
    let create_schema = self::schema(schema, false, "PostgresTarget::schema");
    format!(
        "{create_schema}DO $do$ BEGIN
IF to_regclass($n${schema}.{CURSORS}$n$) IS NULL THEN
    CREATE TABLE {schema}.{CURSORS} (
        app text NOT NULL,
        name text NOT NULL,
        store integer NOT NULL,
        stores integer NOT NULL,
        version bigint NOT NULL,
        generation bigint NOT NULL,
        cursor text NOT NULL,
        PRIMARY KEY (app, name, store)
    );
END IF;
END $do$;\n"
    )
}

/// The definition of an export's table.
#[derive(Debug)]
pub struct ExportTable {
    /// The quoted name, without its schema.
    pub name: String,
    /// The name of an index, which also shows which export has created the table.
    pub mark: String,
    /// The name of the `jsonb` column.
    pub column: &'static str,
    /// The columns of the primary key.
    pub primary_key: &'static str,
}

impl ExportTable {
    /// Describes the table of an export, whose name has no character that needs an escape.
    #[must_use]
    pub fn new(app: &str, export: &str, has_events: bool) -> Self {
        // The FNV-1a hash is part of existing names, so it must not change.
        let step = |hash: u32, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
        let hash = format!("{app}\0{export}").bytes().fold(0x811c_9dc5, step);

        let column = if has_events { "event" } else { "state" };
        Self {
            name: format!("\"{}\"", export.replace('-', "_")),
            mark: format!("treewarden_{column}_{:08x}", hash.max(1)),
            column,
            primary_key: if has_events { "key, sequence" } else { "key" },
        }
    }

    /// Returns the script for the table and its index.
    ///
    /// The script checks the catalog instead of using `IF NOT EXISTS`. If the table and the index
    /// exist, it therefore needs no privilege to create them, and does not lock the table.
    ///
    /// The script adds the index `mark` to any table of this name, so the caller must first check
    /// that the table does not belong to another export.
    ///
    /// `committed_at` is nullable because a store can lose the time of a change, for example in a
    /// compaction. The `jsonb` column can be null in a row that has an `error`.
    #[must_use]
    pub fn script(&self, schema: &str) -> String {
        let Self {
            name,
            mark,
            column,
            primary_key,
        } = self;
        format!(
            "DO $do$ BEGIN
IF to_regclass($n${schema}.{name}$n$) IS NULL THEN
    CREATE TABLE {schema}.{name} (
        key text NOT NULL,
        {column} jsonb,
        sequence bigint NOT NULL,
        committed_at timestamptz,
        error text,
        key_range smallint NOT NULL,
        PRIMARY KEY ({primary_key})
    );
END IF;
IF to_regclass($n${schema}.{mark}$n$) IS NULL THEN
    BEGIN
        CREATE INDEX {mark} ON {schema}.{name} (key_range, key);
    EXCEPTION WHEN insufficient_privilege THEN
        -- Without the index, a rebuild is only slower.
    END;
END IF;
END $do$;\n"
        )
    }
}
