//! Operations on whole schemas: their SQL, their stores and their migration.

use std::sync::Arc;

use super::failure::Failure;
use super::link::{Attempt, Link};
use super::rows::tables::ROW_TABLES;
use super::schema::{Format, Schema, TABLES};
use super::service::CLUSTER_TABLE;
use super::{Postgres, block_on, format1, format2};
use crate::storage::{StorageError, StorageErrorKind};

impl Postgres {
    /// Returns an SQL script that creates `schema` with its tables, in one transaction.
    ///
    /// If an administrator applies the script, the service needs no privilege to create anything.
    /// With a `role`, the script grants that role the privileges that a store needs.
    ///
    /// # Errors
    ///
    /// Fails if the name of the [schema](Self::schema) or of the role is invalid.
    pub fn schema_sql(schema: &str, role: Option<&str>) -> Result<String, StorageError> {
        Self::script(schema, role, &[TABLES, ROW_TABLES, CLUSTER_TABLE])
    }

    /// Like [`schema_sql`](Self::schema_sql), for a schema of format 2 that lacks the tables in
    /// which an app keeps rows. The script changes no data.
    ///
    /// # Errors
    ///
    /// See [`schema_sql`](Self::schema_sql).
    pub fn upgrade_sql(schema: &str, role: Option<&str>) -> Result<String, StorageError> {
        Self::script(schema, role, &[ROW_TABLES, CLUSTER_TABLE])
    }

    /// Like [`schema_sql`](Self::schema_sql), for a schema that lacks only the tables through which
    /// the replicas of an app coordinate, or has outdated ones. Running replicas keep working.
    ///
    /// # Errors
    ///
    /// See [`schema_sql`](Self::schema_sql).
    pub fn replicas_sql(schema: &str, role: Option<&str>) -> Result<String, StorageError> {
        Self::script(schema, role, &[CLUSTER_TABLE])
    }

    /// Returns a transaction that creates the schema if it is missing, runs the SQL in `tables` in
    /// it, and grants `role` access to all tables, including those that exist already.
    fn script(schema: &str, role: Option<&str>, tables: &[&str]) -> Result<String, StorageError> {
        let invalid = |text| Failure::Refused(text).into_storage("write the schema's SQL".into());
        let schema = Schema::new(schema).map_err(invalid)?;
        // A schema heads the search path of a role with the same name. The script refuses to create
        // such a schema if it could hide that role's tables.
        let create = schema.script(role == Some(schema.name()));

        let grants = match role {
            None => String::new(),
            Some(role) if role.is_empty() || role.contains(char::is_control) => {
                return Err(invalid(format!("invalid role name {role:?}")));
            }
            Some(role) => {
                // Unlike the schema's name, a role's name can contain quotes, which SQL escapes by
                // doubling them.
                let role = format!("\"{}\"", role.replace('"', "\"\""));
                format!(
                    "GRANT USAGE ON SCHEMA {schema} TO {role};\n\
                     GRANT SELECT ON store TO {role};\n\
                     GRANT SELECT, INSERT, UPDATE, DELETE ON log, file, chunk TO {role};\n\
                     GRANT SELECT, INSERT, UPDATE, DELETE ON store_head, store_journal, store_entry TO {role};\n\
                     GRANT SELECT, INSERT, UPDATE, DELETE ON cluster_entry, cluster_renewal TO {role};\n\
                     GRANT EXECUTE ON FUNCTION cluster_exchange TO {role};\n\
                     GRANT SELECT ON store_history TO {role};\n\
                     GRANT EXECUTE ON FUNCTION rows_write, rows_read, rows_delete TO {role};\n\
                     GRANT EXECUTE ON FUNCTION log_append, log_change, log_list, log_read TO {role};\n\n"
                )
            }
        };

        Ok(format!(
            "BEGIN;\n{create}SET LOCAL search_path = {schema};\n\n\
             {}\n{grants}COMMIT;\n",
            tables.join("\n")
        ))
    }

    /// Returns the [names](Self::store) of all stores in the schema, sorted by their bytes. The
    /// empty name stands for the default store.
    ///
    /// # Errors
    ///
    /// Fails with [`NotFound`](StorageErrorKind::NotFound) if the schema or its tables do not
    /// exist.
    pub async fn store_names(&self) -> Result<Vec<String>, StorageError> {
        let names = |Attempt { link, .. }| async move {
            match link.layout.current(&link).await? {
                Some(Format::One) => Ok(vec![String::new()]),
                Some(Format::Two) => format2::store_names(&link).await,
                None => Err(no_tables()),
            }
        };
        let names = async { self.link()?.request(names).await }.await;
        names.map_err(|failure| self.error(failure, "list the stores"))
    }

    /// Like [`store_names`](Self::store_names), but blocks the thread.
    ///
    /// # Errors
    ///
    /// See [`store_names`](Self::store_names).
    pub fn store_names_blocking(&self) -> Result<Vec<String>, StorageError> {
        block_on(self.store_names())
    }

    /// Converts the schema from table format 1 to format 2, in one transaction, and blocks until it
    /// is done. Returns `false` if the schema already had format 2.
    ///
    /// A process that has the store open cannot write afterwards, and must reopen it. The migration
    /// needs disk space for a second copy of the schema.
    ///
    /// # Errors
    ///
    /// Fails if the schema has no store, or if the role neither owns the tables nor is a member of
    /// their owner. It is safe to repeat a migration that has failed.
    pub fn migrate_blocking(&self) -> Result<bool, StorageError> {
        let migrated = block_on(async { migrate(self.link()?).await });
        migrated.map_err(|failure| self.error(failure, "migrate the tables"))
    }

    /// Returns the sorted names of the database's schemas that have table format 1, and that the
    /// role can write to. It blocks the thread.
    ///
    /// # Errors
    ///
    /// Fails if the server cannot be reached.
    pub fn unmigrated_schemas_blocking(&self) -> Result<Vec<String>, StorageError> {
        let schemas = |Attempt { link, .. }| async move {
            let client = link.server.pool.get().await?;
            let select = format!("{} ORDER BY 1", format1::SCHEMAS);
            let rows = async { Ok(client.query_typed(&select, &[]).await?) };
            let rows = client.watch(rows).await?;
            rows.iter().map(|row| Ok(row.try_get(0)?)).collect()
        };
        let schemas = block_on(async { self.link()?.request(schemas).await });
        schemas.map_err(|failure| self.error(failure, "list the schemas"))
    }
}

async fn migrate(link: &Arc<Link>) -> Result<bool, Failure> {
    let migrating = link.request(|Attempt { link, .. }| async move {
        link.layout.current(&link).await?.ok_or_else(no_tables)?;
        let client = link.server.pool.get().await?;
        client.watch(format1::migrate(&client, &link.schema)).await
    });
    migrating.await
}

fn no_tables() -> Failure {
    Failure::found(
        StorageErrorKind::NotFound,
        "there is no store in the schema",
    )
}
