//! The lease table and its statements.
//!
//! A new owner changes the token, which is part of a unique index, but a renewal does not. The row
//! lock of `require_token` therefore blocks takeovers but not renewals, so a long transaction does
//! not cost its own writer the lease.
//!
//! A renewal in the future shows that the server's clock has stepped back. The next request then
//! moves the lease back to the present, with its whole length.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use tokio_postgres::error::SqlState;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Error};
use treewarden_base::lease::Token;

use super::micros;
use crate::provider::Ask;

/// Raises `synchronous_commit` from `off` to `on` for this transaction, and keeps stricter values.
/// It also shows the warning about a commit whose wait for replication was cancelled.
const DURABLY: &str = "set_config('synchronous_commit', \
    CASE current_setting('synchronous_commit') WHEN 'off' THEN 'on' ELSE current_setting('synchronous_commit') END, true) <> 'off' \
    AND set_config('client_min_messages', 'warning', true) <> ''";

const WALL_CLOCK_MS: &str = "(extract(epoch FROM clock_timestamp()) * 1000)::bigint";

/// The end of a lease, less the time by which the clock is behind its latest renewal.
const CORRECTED: &str = "ends - greatest(renewed - clock_timestamp(), '0')";
const RENEW: &str = ", renewed = clock_timestamp()";

/// A schema name, quoted for use in a statement.
#[derive(Clone, Debug)]
pub(super) struct Schema(String);

impl Schema {
    /// PostgreSQL truncates longer identifiers.
    const LENGTH_MAX: usize = 63;

    pub(super) fn new(name: &str) -> Result<Self, String> {
        // `$$` would end the body of the function.
        let is_good = (1..=Self::LENGTH_MAX).contains(&name.len())
            && !name.contains('\0')
            && !name.contains("$$");
        if !is_good {
            let max = Self::LENGTH_MAX;
            return Err(format!(
                "invalid schema name {name:?}: it must have 1 to {max} bytes, without NUL or $$"
            ));
        }
        Ok(Self(format!("\"{}\"", name.replace('"', "\"\""))))
    }
}

impl Default for Schema {
    fn default() -> Self {
        Self("treewarden_leases".into())
    }
}

impl fmt::Display for Schema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[derive(Debug)]
pub(super) struct Statements {
    pub(super) setup: String,
    add_column: String,
    /// Whether the table lacks the column `renewed`, and this client has failed to add it.
    lacks_column: AtomicBool,
    /// The statements with that column, and without it.
    keep: [String; 2],
    take: [String; 2],
    release: String,
}

impl Statements {
    /// Builds the SQL for the lease table in `schema`.
    ///
    /// In `keep` (renew) and `take` (acquire), `$1` is the name of the lease, `$2` the owner and
    /// `$3` the TTL in microseconds. In `take`, `$4` is the highest token that this process has
    /// had. Both return the token, or no row if they grant nothing.
    pub(super) fn new(schema: &Schema) -> Self {
        let add_column =
            format!("ALTER TABLE {schema}.lease ADD COLUMN IF NOT EXISTS renewed timestamptz");

        // This name goes into an SQL string literal, where quotes must be doubled.
        let table = format!("{schema}.lease").replace('\'', "''");

        // Rows are updated constantly. The low fill factor keeps these updates within their page.
        // The `DO` block upgrades a table that lacks `renewed`. It checks the catalog first,
        // because `ALTER TABLE` locks the table even if the column exists.
        let setup = format!(
            "CREATE SCHEMA IF NOT EXISTS {schema};
CREATE TABLE IF NOT EXISTS {schema}.lease (
    name text COLLATE \"C\" PRIMARY KEY,
    token bigint NOT NULL,
    owner text,
    ends timestamptz NOT NULL,
    renewed timestamptz,
    UNIQUE (name, token)
) WITH (fillfactor = 50);
DO $$ BEGIN
    IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = '{table}'::regclass AND attname = 'renewed') THEN
        {add_column};
    END IF;
END $$;
COMMENT ON COLUMN {schema}.lease.owner IS 'the lease is free if this is null or its end is in the past';
CREATE OR REPLACE FUNCTION {schema}.require_token(lease text, token bigint) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM FROM {schema}.lease l
        WHERE l.name = $1 AND l.token = $2 AND l.owner IS NOT NULL AND l.ends > clock_timestamp()
        FOR KEY SHARE;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'the token % of the lease \"%\" is no longer valid', $2, $1
            USING ERRCODE = 'TW001', HINT = 'Another owner may hold the lease. Stop the work that it protects.';
    END IF;
END
$$;
"
        );

        // `keep` and `take` each have a second form, for a table that lacks the column `renewed`.
        // `DURABLY` filters no rows. It turns on `synchronous_commit` for the transaction if that
        // is off. `greatest` keeps a renewal with a shorter TTL from shortening the earlier grant.
        let keep = |ends: &str, renew: &str| {
            format!(
                "UPDATE {schema}.lease SET ends = greatest({ends}, clock_timestamp() + $3 * interval '1 microsecond'){renew} \
             WHERE name = $1 AND owner = $2 AND ends > clock_timestamp() AND {DURABLY} RETURNING token"
            )
        };

        // A renewal time in the future shows that the server's clock was set back. This part of
        // `take` moves the end back by as much, so that the clock change does not extend the lease.
        let correct = format!(
            "corrected AS (UPDATE {schema}.lease SET ends = {CORRECTED}{RENEW} \
             WHERE name = $1 AND owner IS NOT NULL AND clock_timestamp() < least(renewed, ends)),"
        );

        // `taken` acquires an existing row that is free, and `made` inserts a missing row.
        //
        // A locked row is being acquired, or is in use by a transaction that called
        // `require_token`. `SKIP LOCKED` then refuses the request instead of waiting. The
        // wall-clock time keeps tokens increasing if the row is deleted or a backup is restored.
        let take = |correct: &str, renew: &str, column: &str, value: &str| {
            format!(
                "WITH {correct} free AS MATERIALIZED ( \
                 SELECT name FROM {schema}.lease \
                 WHERE name = $1 AND (owner IS NULL OR ends <= clock_timestamp()) AND {DURABLY} \
                 FOR UPDATE SKIP LOCKED \
             ), taken AS ( \
                 UPDATE {schema}.lease l SET token = greatest(l.token + 1, $4 + 1, {WALL_CLOCK_MS}), \
                     owner = $2, ends = clock_timestamp() + $3 * interval '1 microsecond'{renew} \
                 FROM free WHERE l.name = free.name RETURNING l.token \
             ), made AS ( \
                 INSERT INTO {schema}.lease (name, token, owner, ends{column}) \
                 SELECT $1, greatest($4 + 1, {WALL_CLOCK_MS}), $2, clock_timestamp() + $3 * interval '1 microsecond'{value} \
                 WHERE NOT EXISTS (SELECT FROM {schema}.lease WHERE name = $1) AND {DURABLY} \
                 ON CONFLICT DO NOTHING RETURNING token \
             ) SELECT token FROM taken UNION ALL SELECT token FROM made"
            )
        };

        // The row stays, because the next token must be greater than its token.
        let release = format!(
            "UPDATE {schema}.lease SET owner = NULL WHERE name = $1 AND owner = $2 AND token = $3 AND {DURABLY}"
        );

        Self {
            setup,
            // `ALTER TABLE` waits for open transactions on the table, and blocks renewals while it
            // waits. After the timeout, `grant` uses the statements without the column.
            add_column: format!("SET LOCAL lock_timeout = '100ms'; {add_column}"),
            lacks_column: AtomicBool::new(false),
            keep: [keep(CORRECTED, RENEW), keep("ends", "")],
            take: [
                take(&correct, RENEW, ", renewed", ", clock_timestamp()"),
                take("", "", "", ""),
            ],
            release,
        }
    }

    /// Runs the variant of a statement that fits the table, and returns its token.
    async fn grant(
        &self,
        client: &Client,
        variants: &[String; 2],
        parameters: &[(&(dyn ToSql + Sync), Type)],
    ) -> Result<Option<Token>, Error> {
        let run = || {
            let variant = &variants[usize::from(self.lacks_column.load(Relaxed))];
            client.query_typed(variant, parameters)
        };
        let rows = match run().await {
            Err(error) if error.code() == Some(&SqlState::UNDEFINED_COLUMN) => {
                let added = client.batch_execute(&self.add_column).await;
                self.lacks_column.store(added.is_err(), Relaxed);
                run().await?
            }
            rows => rows?,
        };
        rows.first().map(|row| token(row.try_get(0)?)).transpose()
    }

    /// Renews a lease. Returns `None` if this owner does not hold it.
    pub(super) async fn keep(
        &self,
        client: &Client,
        ask: &Ask<'_>,
    ) -> Result<Option<Token>, Error> {
        let parameters = [
            (&ask.name as _, Type::TEXT),
            (&ask.owner as _, Type::TEXT),
            (&micros(ask.ttl) as _, Type::INT8),
        ];
        self.grant(client, &self.keep, &parameters).await
    }

    /// Acquires a free lease. Returns `None` if it is held.
    pub(super) async fn take(
        &self,
        client: &Client,
        ask: &Ask<'_>,
    ) -> Result<Option<Token>, Error> {
        let highest = i64::try_from(ask.highest.0).unwrap_or(i64::MAX - 1);
        let parameters = [
            (&ask.name as _, Type::TEXT),
            (&ask.owner as _, Type::TEXT),
            (&micros(ask.ttl) as _, Type::INT8),
            (&highest as _, Type::INT8),
        ];
        self.grant(client, &self.take, &parameters).await
    }

    pub(super) async fn release(
        &self,
        client: &Client,
        name: &str,
        owner: &str,
        token: Token,
    ) -> Result<(), Error> {
        // The database never grants a token above `i64::MAX`.
        let token = i64::try_from(token.0).unwrap_or(i64::MAX);
        let parameters = [
            (&name as _, Type::TEXT),
            (&owner as _, Type::TEXT),
            (&token as _, Type::INT8),
        ];
        client.execute_typed(&self.release, &parameters).await?;
        Ok(())
    }
}

fn token(number: i64) -> Result<Token, Error> {
    // Stored tokens are never negative.
    Ok(Token(number.unsigned_abs()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_schema_cannot_leave_its_quotes() {
        let schema = Schema::new("a\"; drop table x; --").expect("a name as good as any");
        assert_eq!(schema.to_string(), "\"a\"\"; drop table x; --\"");
        for name in ["", "a\0", "a$$; b", &"x".repeat(64)] {
            Schema::new(name).expect_err(name);
        }
    }
}
