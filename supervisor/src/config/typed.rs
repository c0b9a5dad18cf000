//! Reads and lists the program's own settings through serde. It does no I/O.

use serde::{Serialize, de::DeserializeOwned};
use serde_ignored::Path as IgnoredPath;
use serde_path_to_error::{Segment, Track};
use toml::{Table, Value};
use treewarden_base::config::{Field, Place, no_such};

use super::{
    document::{Document, Names},
    place::ConfigError,
    reader::{Reader, variables_in},
};

/// The largest number of variables whose reading is changed to resolve one error.
const FLIPS_MAX: usize = 3;

/// The value with the fields that its type ignored, or the path and message of the first error.
type Attempt<T> = Result<(T, Vec<Names>), (Names, String)>;

/// Reads all fields, and rejects those that the type does not have.
///
/// A variable can be read as written or as TOML; see [`Reader`]. If the type rejects the usual
/// reading, the other one is tried. So a duration may be quoted, and a string in a flattened
/// struct may look like a number.
pub(super) fn read<T>(document: &Document) -> Result<T, ConfigError>
where
    T: DeserializeOwned + Serialize,
{
    let mut flipped = Vec::new();
    loop {
        let (names, message) = match attempt::<T>(&document.root, &flipped) {
            Ok((own, ignored)) => match ignored.first() {
                Some(names) => return Err(unknown(document, names, &own)),
                None => return Ok(own),
            },
            Err(error) => error,
        };
        let field = document.nearest(&names);
        let mut suspects = variables_in(field);
        suspects.retain(|variable| !flipped.contains(variable));
        let is_resolved = |flipped: &[Place]| match attempt::<T>(&document.root, flipped) {
            Ok(_) => true,
            Err((next, _)) => !next.starts_with(&names),
        };
        if !(1..=FLIPS_MAX).any(|count| flip(&mut flipped, &suspects, count, &is_resolved)) {
            let place = document.origin(&field.place);
            return Err(ConfigError::new(place, names.join("."), message));
        }
    }
}

/// Adds `count` of the suspects to `flipped`, if some choice of them resolves the error.
fn flip(
    flipped: &mut Vec<Place>,
    suspects: &[Place],
    count: usize,
    is_resolved: &dyn Fn(&[Place]) -> bool,
) -> bool {
    if count == 0 {
        return is_resolved(flipped);
    }
    for (index, suspect) in suspects.iter().enumerate() {
        flipped.push(suspect.clone());
        if flip(flipped, &suspects[index + 1..], count - 1, is_resolved) {
            return true;
        }
        flipped.pop();
    }
    false
}

fn attempt<T: DeserializeOwned>(field: &Field, flipped: &[Place]) -> Attempt<T> {
    let mut track = Track::new();
    let mut ignored = Vec::new();
    let fields = serde_path_to_error::Deserializer::new(Reader { field, flipped }, &mut track);
    let note = |path: IgnoredPath<'_>| ignored.push(names_of(&path));
    match serde_ignored::deserialize(fields, note) {
        Ok(own) => Ok((own, ignored)),
        Err(error) => Err((names_to(track), error.message().to_owned())),
    }
}

fn unknown<T: DeserializeOwned + Serialize>(
    document: &Document,
    names: &[String],
    own: &T,
) -> ConfigError {
    let (name, sections) = names
        .split_last()
        .map_or(("", names), |(name, sections)| (&**name, sections));
    let whole = Table::try_from(own).unwrap_or_default();
    let mut section = Some(&whole);
    for name in sections {
        section = section.and_then(|section| section.get(name)?.as_table());
    }
    // At the top level, `tree` is valid in addition to the program's own fields.
    let tree = sections.is_empty().then_some("tree");
    let known = section.into_iter().flat_map(|section| section.keys());
    // A field that is `None` or secret is not serialized.
    let declared = super::declared::fields::<T>(sections).iter().copied();
    let known = known.map(|name| &**name).chain(declared).chain(tree);
    let wrong = no_such("field", name, known);
    let place = document.origin(&document.nearest(names).place);
    ConfigError::new(place, names.join("."), wrong)
}

fn names_of(path: &IgnoredPath<'_>) -> Names {
    let (parent, name) = match path {
        IgnoredPath::Root => return Names::new(),
        IgnoredPath::Seq { parent, index } => (parent, Some(index.to_string())),
        IgnoredPath::Map { parent, key } => (parent, Some(key.clone())),
        IgnoredPath::Some { parent }
        | IgnoredPath::NewtypeStruct { parent }
        | IgnoredPath::NewtypeVariant { parent } => (parent, None),
    };
    let mut names = names_of(parent);
    names.extend(name);
    names
}

fn names_to(track: Track) -> Names {
    let path = track.path();
    let names = path.iter().filter_map(|segment| match segment {
        Segment::Seq { index } => Some(index.to_string()),
        Segment::Map { key } => Some(key.clone()),
        Segment::Enum { .. } | Segment::Unknown => None,
    });
    names.collect()
}

/// The fields of a value that can be written as TOML, with the names that lead to them.
pub(super) fn fields(own: &impl Serialize) -> Result<Vec<(Names, Value)>, toml::ser::Error> {
    fn collect(table: Table, names: &mut Names, fields: &mut Vec<(Names, Value)>) {
        // In TOML a section header ends the enclosing section, so plain fields come first.
        let (sections, values): (Vec<_>, Vec<_>) =
            table.into_iter().partition(|(_, value)| value.is_table());
        for (name, value) in values.into_iter().chain(sections) {
            names.push(name);
            match value {
                Value::Table(section) => collect(section, names, fields),
                value => fields.push((names.clone(), value)),
            }
            names.pop();
        }
    }
    let mut fields = Vec::new();
    collect(Table::try_from(own)?, &mut Names::new(), &mut fields);
    Ok(fields)
}
