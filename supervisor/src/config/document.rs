//! What a file and the environment say, and where each setting stands. Pure.
//!
//! Variables are added to the table that the file gives. What type one has is not known before somebody reads it: it is taken as TOML would take it,
//! and as a text if that turns out to be wrong ([`Document::take_as_text`]).

use std::{collections::BTreeMap, path::Path, sync::Arc};

use toml::{
    Table, Value,
    de::{DeTable, DeValue},
};
use treewarden_base::text::look_alike;

use super::place::{ConfigError, Origin};

/// Between the names in a variable.
const SEPARATOR: &str = "__";

/// The names that lead to a field.
pub(super) type Names = Vec<String>;
/// Where fields and sections stand.
pub(super) type Places = BTreeMap<Names, Origin>;

#[derive(Debug, Default)]
pub(super) struct Document {
    pub(super) table: Table,
    pub(super) places: Places,
    /// Settings of the tree in variables: names, value.
    pub(super) of_tree: Vec<(Names, String, Origin)>,
    /// The variables among the fields, as they were written.
    texts: BTreeMap<Names, String>,
}

impl Document {
    pub(super) fn of_text(text: &str, file: &Path) -> Result<Self, ConfigError> {
        let file: Arc<Path> = file.into();
        let whole = Origin::File {
            path: file.clone(),
            line: 0,
        };
        let lines = Lines { text, file };
        let syntax = |error| lines.complaint(&error);
        let spanned = DeTable::parse(text).map_err(syntax)?;
        let mut places = Places::from([(Names::new(), whole)]);
        lines.note_table(spanned.get_ref(), &mut Vec::new(), &mut places);
        Ok(Self {
            table: text.parse().map_err(syntax)?,
            places,
            ..Self::default()
        })
    }

    /// Adds the variables whose names begin with `prefix` and two underscores. They count before the file.
    pub(super) fn add_variables(
        &mut self,
        prefix: &str,
        variables: impl IntoIterator<Item = (String, String)>,
    ) -> Result<(), ConfigError> {
        let whole = self.places.entry(Names::new());
        whole.or_insert_with(|| Origin::Variable(prefix.into()));
        for (variable, text) in variables {
            let Some(names) = variable.strip_prefix(prefix) else {
                continue;
            };
            let Some(names) = names.strip_prefix(SEPARATOR) else {
                continue;
            };
            let place = Origin::Variable(variable.as_str().into());
            let names: Names = names.split(SEPARATOR).map(str::to_lowercase).collect();
            match &*names {
                [tree, of_tree @ ..] if tree == "tree" => {
                    self.of_tree.push((of_tree.to_vec(), text, place));
                }
                _ => self.add(names, text, place)?,
            }
        }
        Ok(())
    }

    fn add(&mut self, names: Names, text: String, place: Origin) -> Result<(), ConfigError> {
        let slot = self.slot(&names);
        let slot = slot.ok_or_else(|| {
            let wrong = "it lies in a field that is no section";
            ConfigError::new(place.clone(), "", wrong)
        })?;
        *slot = guessed(&text);
        self.places.insert(names.clone(), place);
        self.texts.insert(names, text);
        Ok(())
    }

    /// Where a value is or will be; `None`: one of the names before the last is no section.
    fn slot(&mut self, names: &[String]) -> Option<&mut Value> {
        let (last, sections) = names.split_last()?;
        let mut table = &mut self.table;
        for section in sections {
            let section = table.entry(section.clone());
            table = section
                .or_insert_with(|| Value::Table(Table::new()))
                .as_table_mut()?;
        }
        Some(table.entry(last.clone()).or_insert(Value::Boolean(false)))
    }

    /// A variable turned out to be no number, or whatever it looked like. False if it is a text already, or no variable.
    pub(super) fn take_as_text(&mut self, names: &[String]) -> bool {
        let Some(text) = self.texts.remove(names) else {
            return false;
        };
        match self.slot(names) {
            Some(slot) if !slot.is_str() => {
                *slot = Value::String(text);
                true
            }
            _ => false,
        }
    }

    /// Where a field stands, or else the nearest section around it.
    pub(super) fn place_of(&self, names: &[String]) -> Origin {
        let mut around = (0..=names.len()).rev().map(|length| &names[..length]);
        let place = around.find_map(|names| self.places.get(names));
        // Where nothing was read, nobody has said anything.
        place
            .cloned()
            .unwrap_or(Origin::Variable("settings".into()))
    }
}

/// What TOML would take a text for, if it is a value of TOML at all.
fn guessed(text: &str) -> Value {
    text.trim()
        .parse()
        .unwrap_or_else(|_| Value::String(text.to_owned()))
}

/// A text, for places in it.
struct Lines<'t> {
    text: &'t str,
    file: Arc<Path>,
}

impl Lines<'_> {
    fn line(&self, at: usize) -> usize {
        let before = self.text.get(..at).unwrap_or_default();
        before.matches('\n').count() + 1
    }

    fn place(&self, at: usize) -> Origin {
        Origin::File {
            path: self.file.clone(),
            line: self.line(at),
        }
    }

    fn note_table(&self, table: &DeTable<'_>, names: &mut Names, places: &mut Places) {
        for (key, value) in table.iter() {
            names.push(key.get_ref().to_string());
            places.insert(names.clone(), self.place(key.span().start));
            self.note_value(value.get_ref(), names, places);
            names.pop();
        }
    }

    fn note_value(&self, value: &DeValue<'_>, names: &mut Names, places: &mut Places) {
        match value {
            DeValue::Table(table) => self.note_table(table, names, places),
            DeValue::Array(items) => {
                for (number, item) in items.iter().enumerate() {
                    names.push(number.to_string());
                    places.insert(names.clone(), self.place(item.span().start));
                    self.note_value(item.get_ref(), names, places);
                    names.pop();
                }
            }
            _ => {}
        }
    }

    /// A text that is not TOML.
    fn complaint(&self, error: &toml::de::Error) -> ConfigError {
        let at = error.span().map_or(0, |span| span.start);
        let line = self.text.lines().nth(self.line(at) - 1);
        let line = line.unwrap_or_default();
        let wrong = format!("{}{}", error.message(), look_alike(line));
        ConfigError::new(self.place(at), "", wrong)
    }
}
