//! The commands for whole PostgreSQL schemas: `list`, `schema`, `migrate` and `take-over`.

use std::io::Write;

use serde_json::json;
use treewarden_persistence::backup::BackupError;
use treewarden_persistence::storage::{Postgres, StorageError};

use super::place::{StoreLocation, checked_schema};
use super::report::Answer;
use super::{Ended, StoreError, about, text};

pub(super) fn list(place: &StoreLocation) -> Result<Answer, StoreError> {
    let names = place.postgres()?.store_names_blocking();
    let names = names.map_err(failed(place))?;
    let text = names.iter().map(|name| format!("{name}\n")).collect();
    Ok(Answer::fine(text, json!({ "stores": names })))
}

pub(super) fn sql(
    schema: Option<&str>,
    role: Option<&str>,
    is_upgrade: bool,
    is_for_replicas: bool,
) -> Result<Answer, StoreError> {
    let sql = if is_upgrade {
        Postgres::upgrade_sql(checked_schema(schema)?, role)
    } else if is_for_replicas {
        Postgres::replicas_sql(checked_schema(schema)?, role)
    } else {
        Postgres::schema_sql(checked_schema(schema)?, role)
    };
    let sql = sql.map_err(|error| StoreError::Usage(error.to_string()))?;
    Ok(Answer::fine(sql.clone(), json!({ "sql": sql })))
}

/// Converts the tables of a schema from format 1 to format 2. With `all`, it converts every schema
/// of the database that needs it and that the role can write to.
///
/// It reports each schema when it is done, so that a failure shows how far the command got.
pub(super) fn migrate(
    place: &StoreLocation,
    all: bool,
    json: bool,
    out: &mut dyn Write,
) -> Result<Ended, StoreError> {
    // This storage keeps the connection open between the schemas.
    let database = place.postgres()?;
    let places = if all {
        let schemas = database.unmigrated_schemas_blocking();
        let schemas = schemas.map_err(failed(place))?;
        schemas
            .iter()
            .map(|schema| place.with_schema(schema))
            .collect()
    } else {
        vec![place.clone()]
    };

    // The JSON output has one object for each schema, so it is empty if there is none.
    if places.is_empty() && !json {
        writeln!(out, "no schema that this role can write to has format 1")?;
    }

    for place in places {
        let migrated = place.postgres()?.migrate_blocking();
        let migrated = migrated.map_err(failed(&place))?;

        let shown = place.shown().display();
        let line = match (json, migrated) {
            (true, _) => text::json(&json!({ "store": shown.to_string(), "migrated": migrated })),
            (false, true) => format!("{shown}: migrated to format 2"),
            (false, false) => format!("{shown}: already has format 2"),
        };
        writeln!(out, "{line}")?;
        out.flush()?;
    }
    Ok(Ended::Fine)
}

/// Makes `app` the owner of a schema, after which the previous owner can no longer write. `cluster`
/// is the name of the app's cluster, or `None` for a single process.
pub(super) fn take_over(
    place: &StoreLocation,
    app: &str,
    cluster: Option<&str>,
) -> Result<Answer, StoreError> {
    let database = place.postgres()?;

    // The names of the stores show how the app was deployed: a cluster has a store `ranges/N` for
    // each range, and a single process has the store with the empty name. An owner of the other
    // deployment could never start, and the real one would be locked out.
    let names = database.store_names_blocking().map_err(failed(place))?;
    let mistake = names.iter().find_map(|name| match cluster {
        None if name.starts_with("ranges/") => Some("a cluster; name it with --cluster"),
        Some(_) if name.is_empty() => Some("a single process; omit --cluster"),
        _ => None,
    });
    if let Some(mistake) = mistake {
        return Err(StoreError::Usage(format!(
            "the schema has the data of {mistake}"
        )));
    }

    let previous = database
        .take_over_blocking(app, cluster)
        .map_err(failed(place))?;

    let text = format!(
        "{}: taken over; previous owner: {}\n",
        place.shown().display(),
        previous.as_deref().unwrap_or("none")
    );
    Ok(Answer::fine(
        text,
        json!({ "app": app, "cluster": cluster, "previous": previous }),
    ))
}

fn failed(place: &StoreLocation) -> impl FnOnce(StorageError) -> StoreError {
    let about = about(place.shown());
    |error| about(BackupError::Store(error))
}
