//! Reloads a node's configuration file.
//!
//! Changes to `[metadata]` apply immediately. All other fields were used to create the sockets, the
//! links and the membership state machine, so they need a restart.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    path::{Path, PathBuf},
    sync::Mutex,
};

use treewarden_base::{
    config::{Field, Value},
    sync::MutexExt,
    text,
};

use super::{NodeConfig, NodeFileError, Reading, Wrong, parse, read};
use crate::membership::Metadata;

/// The prefix of the fields that apply without a restart.
const LIVE: &str = "metadata.";

/// The one such field that a drain by the program overrides.
const HEALTH: &str = "metadata.health_percent";

/// The values of a file by their full names, as text.
type Table = BTreeMap<String, String>;

/// The file that a node was started with, and the values from it that are in effect.
#[derive(Debug)]
pub(in crate::node) struct Kept {
    path: PathBuf,
    holds: Mutex<(Table, Metadata)>,
    reloaded_health: Mutex<Option<u8>>,
}

/// The file that a configuration was read from, if any. Its `Debug` output is constant, so that
/// equal configurations print the same regardless of their source.
#[derive(Default)]
pub(in crate::node) struct Origin(pub(in crate::node) Option<Kept>);

impl fmt::Debug for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Origin")
    }
}

/// A new version of the file, which has been validated.
pub(in crate::node) struct Version {
    table: Table,
    metadata: Metadata,
}

/// The changes of a [`Version`], by the time at which they apply. Each line has the old and the new
/// value.
#[derive(Default)]
pub(in crate::node) struct Changes {
    at_once: Vec<String>,
    after_uncordon: Vec<String>,
    with_next_start: Vec<String>,
}

impl Changes {
    /// Describes the changes before a reload.
    pub(in crate::node) fn preview(&self) -> String {
        let groups = [
            ("At once", &self.at_once),
            ("After an uncordon", &self.after_uncordon),
            ("Not before the next start", &self.with_next_start),
        ];
        let mut sentences = Vec::new();
        for (when, lines) in groups {
            if !lines.is_empty() {
                sentences.push(format!("{when}: {}.", lines.join("; ")));
            }
        }
        if sentences.is_empty() {
            return "Nothing in it has changed.".into();
        }
        sentences.join(" ")
    }

    /// Describes the changes after a reload.
    pub(in crate::node) fn result(&self) -> String {
        let mut text = match &self.at_once[..] {
            [] => "nothing changes now".into(),
            lines => lines.join("; "),
        };
        let deferred = [
            ("after an uncordon", &self.after_uncordon),
            ("after a restart", &self.with_next_start),
        ];
        for (when, lines) in deferred {
            if !lines.is_empty() {
                text = format!("{text}; {when}: {}", lines.join("; "));
            }
        }
        text
    }
}

/// Reads a file, and returns its configuration and its raw values.
pub(super) fn load(path: &Path, reading: Reading) -> Result<(NodeConfig, Table), NodeFileError> {
    let text = text::read(path).map_err(|source| {
        let path = path.to_owned();
        NodeFileError::new("", Wrong::Unreadable { path, source })
    })?;
    let folder = path.parent().unwrap_or(Path::new(""));
    let document = parse(&text).map_err(|error| error.in_file(path))?;
    let config = read(&document, folder, reading).map_err(|error| error.in_file(path))?;
    Ok((config, flattened(&document)))
}

impl Kept {
    pub(super) fn new(path: PathBuf, table: Table, metadata: Metadata) -> Self {
        Self {
            path,
            holds: Mutex::new((table, metadata)),
            reloaded_health: Mutex::default(),
        }
    }

    pub(in crate::node) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the file's health if a reload has changed it. Otherwise the health at the start
    /// applies, which the program may have set over that of the file.
    pub(in crate::node) fn reloaded_health(&self) -> Option<u8> {
        *self.reloaded_health.locked()
    }

    /// Reads the file again, and validates it as at startup.
    pub(in crate::node) fn look(&self) -> Result<Version, NodeFileError> {
        let (config, table) = load(&self.path, Reading::Reload)?;
        Ok(Version {
            table,
            metadata: config.metadata,
        })
    }

    /// Compares a version with the values in effect, on a node that has this metadata.
    pub(in crate::node) fn changes(&self, version: &Version, metadata: &Metadata) -> Changes {
        let (table, before) = &*self.holds.locked();
        let is_health_deferred =
            is_drained_by_program(metadata, before) && !version.metadata.is_draining();

        let mut changes = Changes::default();
        for line in differences(table, &version.table) {
            if is_health_deferred && line.starts_with(HEALTH) {
                changes.after_uncordon.push(line);
            } else if line.starts_with(LIVE) {
                changes.at_once.push(line);
            } else {
                changes.with_next_start.push(line);
            }
        }
        changes
    }

    /// Updates the node's metadata to this version, and preserves the values that the program has
    /// set.
    pub(in crate::node) fn apply(&self, version: &Version, metadata: &mut Metadata) {
        change(metadata, &self.holds.locked().1, version.metadata.clone());
    }

    /// Records that the fields of this version that apply without a restart are in effect.
    pub(in crate::node) fn adopt(&self, version: Version) {
        let mut holds = self.holds.locked();
        holds.0.retain(|name, _| !name.starts_with(LIVE));
        let fields = version.table.into_iter();
        holds
            .0
            .extend(fields.filter(|(name, _)| name.starts_with(LIVE)));
        if holds.1.health_percent != version.metadata.health_percent {
            *self.reloaded_health.locked() = Some(version.metadata.health_percent);
        }
        holds.1 = version.metadata;
    }
}

/// Returns whether the node is draining although its file does not ask for that.
fn is_drained_by_program(metadata: &Metadata, of_file: &Metadata) -> bool {
    metadata.is_draining() && !of_file.is_draining()
}

fn change(metadata: &mut Metadata, before: &Metadata, after: Metadata) {
    if before.zone != after.zone {
        metadata.zone = after.zone;
    }

    let is_removed = |role: &String| before.roles.contains(role) && !after.roles.contains(role);
    metadata.roles.retain(|role| !is_removed(role));
    for role in after.roles {
        if !before.roles.contains(&role) && !metadata.roles.contains(&role) {
            metadata.roles.push(role);
        }
    }

    if before.health_percent != after.health_percent && !is_drained_by_program(metadata, before) {
        metadata.health_percent = after.health_percent;
    }
    for name in before.values.keys() {
        if !after.values.contains_key(name) {
            metadata.values.remove(name);
        }
    }
    for (name, value) in after.values {
        if before.values.get(&name) != Some(&value) {
            metadata.values.insert(name, value);
        }
    }
}

/// Returns a line for each changed field, such as `links.asks_max: 100 becomes 200`.
fn differences(old: &Table, new: &Table) -> Vec<String> {
    let names: BTreeSet<_> = old.keys().chain(new.keys()).collect();
    let changed = names
        .into_iter()
        .filter(|name| old.get(*name) != new.get(*name));
    let or_default =
        |value: Option<&String>| value.cloned().unwrap_or_else(|| "the default".into());
    let line = |name: &String| {
        let old = or_default(old.get(name));
        let new = or_default(new.get(name));
        format!("{name}: {old} becomes {new}")
    };
    changed.map(line).collect()
}

/// Formats a value as it is written in a file.
fn shown(value: &Value) -> String {
    match value {
        Value::String(text) => format!("{text:?}"),
        Value::Integer(number) => number.to_string(),
        Value::Float(number) => number.to_string(),
        Value::Boolean(is) => is.to_string(),
        Value::Datetime(time) => time.to_string(),
        Value::Array(values) => {
            let values: Vec<_> = values.iter().map(|item| shown(&item.value)).collect();
            format!("[{}]", values.join(", "))
        }
        // A table can occur here only inside a list, which no field allows.
        Value::Table(_) => "{..}".into(),
    }
}

fn flattened(table: &Field) -> Table {
    let mut values = Table::new();
    for field in table.children() {
        if let Value::Table(_) = field.value {
            let nested = flattened(field).into_iter();
            values.extend(nested.map(|(name, value)| (format!("{}.{name}", field.name), value)));
        } else {
            values.insert(field.name.clone(), shown(&field.value));
        }
    }
    values
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(text: &str) -> Table {
        flattened(&parse(text).expect("it is TOML"))
    }

    #[test]
    fn changed_fields_are_listed_with_old_and_new_values() {
        let before = table("node = 'a'\n[metadata]\nroles = ['x']\n[links]\nasks_max = 1");
        let after = table("node = 'a'\n[metadata]\nroles = ['x', 'y']\nzone = 'r'\n");
        assert_eq!(
            differences(&before, &after),
            [
                "links.asks_max: 1 becomes the default",
                "metadata.roles: [\"x\"] becomes [\"x\", \"y\"]",
                "metadata.zone: the default becomes \"r\"",
            ]
        );
    }

    #[test]
    fn reload_keeps_the_roles_that_the_program_has_added_or_removed() {
        let with = |roles: &[&str]| Metadata {
            roles: roles.iter().map(|role| (*role).to_owned()).collect(),
            ..Metadata::default()
        };
        let before = with(&["web", "old", "api"]);
        let after = with(&["web", "api", "mail"]);
        let mut metadata = with(&["web", "old", "gpu"]);
        change(&mut metadata, &before, after);
        assert_eq!(metadata, with(&["web", "gpu", "mail"]));
    }

    #[test]
    fn reload_keeps_metadata_set_by_the_program() {
        let with = |values: &[(&str, &str)]| Metadata {
            values: values
                .iter()
                .map(|(a, b)| ((*a).into(), (*b).into()))
                .collect(),
            ..Metadata::default()
        };
        let before = with(&[("version", "1"), ("old", "1")]);
        let after = with(&[("version", "2")]);
        let mut metadata = with(&[("version", "1"), ("old", "1"), ("cordon", "by eve")]);
        change(&mut metadata, &before, after);
        assert_eq!(metadata, with(&[("version", "2"), ("cordon", "by eve")]));
    }
}
