//! A file with its environment overrides, and the origin of each field. It does no I/O.

use std::{collections::BTreeMap, path::Path, sync::Arc};

use serde::de::DeserializeOwned;
use treewarden_base::config::{Error, Field, Place};

use super::place::{ConfigError, Origin};
use super::{declared, rules::as_variable};

/// The separator between the names in a variable.
pub(super) const SEPARATOR: &str = "__";

/// The names that lead to a field.
pub(super) type Names = Vec<String>;
/// The origins of fields and sections.
pub(super) type Places = BTreeMap<Names, Origin>;

pub(super) struct Document {
    pub(super) root: Field,
    /// The variables that configure the tree: the path of a child as the variable spells it, and one
    /// of its fields.
    pub(super) tree_variables: Vec<(String, Field)>,
    /// The origin of errors that belong to no field.
    whole: Option<Origin>,
}

impl Document {
    pub(super) fn empty() -> Self {
        Self {
            root: Field::table("", Place::Whole, Vec::new()),
            tree_variables: Vec::new(),
            whole: None,
        }
    }

    pub(super) fn parse(text: &str, file: &Path) -> Result<Self, ConfigError> {
        let mut document = Self::empty();
        document.whole = Some(Origin::File {
            path: file.into(),
            line: 0,
        });
        document.root = Field::parse(text).map_err(|error| document.error(&error, ""))?;
        Ok(document)
    }

    /// Applies the variables whose names start with `prefix` and two underscores. `T` is the type of
    /// the program's own settings.
    pub(super) fn add_variables<T: DeserializeOwned>(
        &mut self,
        prefix: &str,
        variables: impl IntoIterator<Item = (String, String)>,
    ) -> Result<(), ConfigError> {
        self.whole
            .get_or_insert_with(|| Origin::Variable(prefix.into()));
        for (variable, text) in variables {
            let names = variable.strip_prefix(prefix);
            let Some(names) = names.and_then(|names| names.strip_prefix(SEPARATOR)) else {
                continue;
            };
            let names: Names = names.split(SEPARATOR).map(str::to_lowercase).collect();
            if let [tree, path @ ..] = &*names
                && tree == "tree"
            {
                // An ID can end with underscores, so the field starts after the last separator.
                let setting = path.join(SEPARATOR);
                let (path, name) = setting.rsplit_once(SEPARATOR).unwrap_or(("", &setting));
                let field = Field::untyped(name, Place::Variable(variable.into()), &text);
                self.tree_variables.push((path.to_owned(), field));
            } else {
                let names = self.spelled_as_fields::<T>(names);
                let set = self.root.set_variable(&names, &variable, &text);
                set.map_err(|error| self.error(&error, ""))?;
            }
        }
        Ok(())
    }

    /// Replaces the names in a variable with those of the fields that they stand for, such as
    /// `listen_port` with `listen-port`. A name that fits no field is kept.
    fn spelled_as_fields<T: DeserializeOwned>(&self, names: Names) -> Names {
        let mut spelled = Names::new();
        let mut written = self.root.children();
        for name in names {
            let declared = declared::fields::<T>(&spelled).iter().copied();
            let known = written.iter().map(|field| &*field.name).chain(declared);

            // An exact match takes precedence.
            let fitting = known.filter(|known| as_variable(known) == as_variable(&name));
            let name = fitting.min_by_key(|known| *known != name).unwrap_or(&name);

            let section = written.iter().find(|field| field.name == name);
            written = section.map_or(&[], Field::children);
            spelled.push(name.to_owned());
        }
        spelled
    }

    pub(super) fn origin(&self, place: &Place) -> Origin {
        match (place, &self.whole) {
            (Place::Variable(name), _) => Origin::Variable(Arc::clone(name)),
            (Place::Line(line), Some(Origin::File { path, .. })) => Origin::File {
                path: Arc::clone(path),
                line: *line,
            },
            (_, Some(whole)) => whole.clone(),
            (_, None) => Origin::Variable("settings".into()),
        }
    }

    /// Converts an error of the shared reader, and reports it at `field`.
    pub(super) fn error(&self, error: &Error, field: &str) -> ConfigError {
        ConfigError::new(self.origin(&error.place), field, error.message())
    }

    /// Returns the field at `names`, or else the nearest section around it.
    pub(super) fn nearest(&self, names: &[String]) -> &Field {
        let mut field = &self.root;
        for name in names {
            match field.children().iter().find(|child| child.name == *name) {
                Some(child) => field = child,
                None => break,
            }
        }
        field
    }

    pub(super) fn places(&self) -> Places {
        let mut places = Places::new();
        let mut open = vec![(Names::new(), &self.root)];
        while let Some((names, field)) = open.pop() {
            for child in field.children() {
                open.push((
                    [&names[..], std::slice::from_ref(&child.name)].concat(),
                    child,
                ));
            }
            places.insert(names, self.origin(&field.place));
        }
        places
    }
}
