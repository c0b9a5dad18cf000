//! `schema` and `take-over` for the database of an app's SQL inbox, exports and read models.

use serde_json::json;
use treewarden_persistence::backup::BackupError;
use treewarden_persistence::storage::{StorageError, StorageErrorKind};
use treewarden_postgres::scripts::{
    self, ANY_SERVICE, CURSORS, ExportTable, INBOX_TABLES, OWNER_LANE, OWNER_PREFIX,
};
use treewarden_postgres::{Address, describe};

use super::args::TargetObjects;
use super::report::Answer;
use super::{StoreError, about};

/// Returns a name if it needs no escape in SQL.
fn checked(name: &str) -> Result<&str, StoreError> {
    let is_allowed = |letter: char| matches!(letter, 'a'..='z' | '0'..='9' | '_' | '-');
    if name.is_empty() || !name.chars().all(is_allowed) {
        let text = format!("invalid name {name:?}: use the characters a to z, 0 to 9, _ and -");
        return Err(StoreError::Usage(text));
    }
    Ok(name)
}

/// Returns a script that creates the selected objects in one transaction, and grants `role` the use
/// of them. Without `schema`, the inbox goes into `treewarden` and the other tables into `public`.
pub(super) fn sql(
    schema: Option<&str>,
    role: Option<&str>,
    objects: &TargetObjects,
) -> Result<Answer, StoreError> {
    const ROWS: &str = "SELECT, INSERT, UPDATE, DELETE";
    let mut sql = "BEGIN;\n".to_owned();
    let mut grants = Vec::new();

    if objects.inbox {
        let schema = format!("\"{}\"", checked(schema.unwrap_or("treewarden"))?);
        sql += &scripts::inbox(&schema);
        grants.push(format!("USAGE ON SCHEMA {schema}"));
        grants.push(format!("EXECUTE ON FUNCTION {schema}.send"));
        grants.extend(INBOX_TABLES.map(|table| format!("{ROWS} ON {schema}.{table}")));
    }

    let schema = format!("\"{}\"", checked(schema.unwrap_or("public"))?);

    // Read models and exports both record their progress in the table of cursors.
    if objects.has_cursors() {
        sql += &scripts::cursors(&schema);
        grants.push(format!("USAGE ON SCHEMA {schema}"));
        grants.push(format!("{ROWS} ON {schema}.{CURSORS}"));
    }
    for name in objects.export.iter().chain(&objects.export_events) {
        let app = objects.app.as_deref().expect("an export requires --app");
        let table = ExportTable::new(app, checked(name)?, objects.export_events.contains(name));
        sql += &table.script(&schema);
        grants.push(format!("{ROWS} ON {schema}.{}", table.name));
    }

    // Unlike the other names, the role is not restricted by `checked`, so it is escaped.
    if let Some(role) = role {
        for grant in grants {
            sql += &format!("GRANT {grant} TO \"{}\";\n", role.replace('"', "\"\""));
        }
    }
    sql += "COMMIT;\n";
    Ok(Answer::fine(sql.clone(), json!({ "sql": sql })))
}

pub(super) fn take_over(url: &str, schema: Option<&str>, app: &str) -> Result<Answer, StoreError> {
    let address = Address::parse(url).map_err(|error| StoreError::Usage(error.to_string()))?;
    let freeing = free(&address, schema.map(checked).transpose()?, checked(app)?);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let Freeing { freed, denied } = runtime.block_on(freeing).map_err(|cause| {
        let error = StorageError::new(
            StorageErrorKind::Failed,
            format!("take over the target: {cause}"),
        );
        about(address.place().as_ref())(BackupError::Store(error))
    })?;

    let mut text = format!(
        "freed: {}\nThe next service of the app gets them, unless their owner is still running.\n",
        freed.join(", ")
    );
    if !denied.is_empty() {
        text += &format!("{}\n", denial(&denied));
    }
    let json = json!({ "app": app, "freed": freed, "denied": denied });
    Ok(Answer::fine(text, json))
}

/// The result of [`free`].
#[derive(Default)]
struct Freeing {
    /// The names of the objects.
    freed: Vec<String>,
    /// The tables that may hold further objects, and that the role may not change.
    denied: Vec<String>,
}

fn denial(tables: &[String]) -> String {
    format!(
        "not changed, for lack of the privilege: {}; if the app uses them, repeat this with their owner's role",
        tables.join(", ")
    )
}

/// Lets any service claim the objects of an app. Without `schema`, it searches all schemas. It
/// fails if it frees no object.
///
/// `schema` and `app` become part of the SQL text, so they must have passed [`checked`].
async fn free(address: &Address, schema: Option<&str>, app: &str) -> Result<Freeing, String> {
    let client = address.connect().await.map_err(|error| error.to_string())?;
    let query = async |sql: String| {
        let rows = client.query_typed(&sql, &[]).await;
        rows.map_err(|error| describe(&error))
    };

    // This finds the tables that hold the records of owners. The empty name matches every schema.
    let tables = format!(
        "SELECT quote_ident(nspname), relname::text,
            has_schema_privilege(schemas.oid, 'USAGE') AND has_table_privilege(tables.oid, 'UPDATE')
        FROM pg_catalog.pg_class AS tables
        JOIN pg_catalog.pg_namespace AS schemas ON schemas.oid = relnamespace
        WHERE relname IN ('inbox_lane', '{CURSORS}') AND '{}' IN ('', nspname)",
        schema.unwrap_or_default()
    );

    // The first word of an owner's record identifies its service, and `ANY_SERVICE` in that place
    // makes every service eligible. An inbox keeps that record in the column `app` of `OWNER_LANE`,
    // while its other lanes have the name of the app there.
    let mut freeing = Freeing::default();
    for table in query(tables).await? {
        let schema: &str = table.get(0);
        let name: &str = table.get(1);
        let may_change: bool = table.get(2);
        if !may_change {
            freeing.denied.push(format!("{schema}.{name}"));
            continue;
        }

        let update = if name == "inbox_lane" {
            format!(
                "UPDATE {schema}.inbox_lane SET app = regexp_replace(app, '^[^ ]*', '{ANY_SERVICE}')
                WHERE lane = {OWNER_LANE} AND '{app}' IN (SELECT app FROM {schema}.inbox_lane)
                RETURNING 'inbox'::text"
            )
        } else {
            // The name of an owner's row is `OWNER_PREFIX`, which ends with a slash, and then the
            // name of the object.
            format!(
                "UPDATE {schema}.{CURSORS} SET cursor = regexp_replace(cursor, '^[^ ]*', '{ANY_SERVICE}')
                WHERE app = '{app}' AND starts_with(name, '{OWNER_PREFIX}')
                RETURNING split_part(name, '/', 2)"
            )
        };
        for row in query(update).await? {
            let object: &str = row.get(0);
            freeing.freed.push(format!("{schema}.{object}"));
        }
    }

    if !freeing.freed.is_empty() {
        return Ok(freeing);
    }
    let remedy = match &freeing.denied[..] {
        [] => "check the URL and --schema, and start the app first".into(),
        denied => denial(denied),
    };
    Err(format!(
        "it has no inbox or read model of the app {app} that this role can change; {remedy}"
    ))
}
