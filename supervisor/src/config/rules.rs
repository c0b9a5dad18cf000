//! Matches settings to paths in the tree. It does no I/O.

use std::borrow::Cow;

use treewarden_base::config::{Field, Place, Section, Value};

use super::{
    document::{Document, SEPARATOR},
    fields::{self, Setting},
    place::{ConfigError, Origin},
};

/// One setting for all paths that match a pattern.
#[derive(Clone, Debug)]
pub(super) struct Rule {
    pub(super) path: Pattern,
    pub(super) field: &'static str,
    pub(super) setting: Setting,
    pub(super) place: Origin,
}

impl Rule {
    /// Creates an error that points to this rule.
    pub(super) fn wrong(&self, what: impl Into<String>) -> ConfigError {
        ConfigError::new(self.place.clone(), self.path.section(), what)
    }

    /// Returns the rule that applies to a path: the one with the most literal names, and the last
    /// one in a tie.
    pub(super) fn for_path<'r>(rules: &'r [Self], path: &str, field: &str) -> Option<&'r Self> {
        let fitting = rules
            .iter()
            .filter(|rule| rule.field == field && rule.path.fits(path));
        // `max_by_key` returns the last of several maximums.
        fitting.max_by_key(|rule| rule.path.literal_names(path))
    }
}

/// The path of a child, which may contain wildcards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Pattern {
    /// A path as written in the file, and its parts.
    Written { text: String, parts: Vec<Part> },
    /// A path in the name of a variable. Two underscores can separate two names or belong to one,
    /// such as `db::pool`, so the parts depend on the path with which it is compared.
    Variable(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Any,
    Name(String),
    /// A name in upper case, with `_` for each character that is not a letter or digit.
    Variable(String),
}

impl Part {
    fn fits(&self, name: &str) -> bool {
        let without_number = without_number(name);
        match self {
            Self::Any => true,
            Self::Name(wanted) => wanted == name || wanted == without_number,
            Self::Variable(wanted) => {
                *wanted == as_variable(name) || *wanted == as_variable(without_number)
            }
        }
    }
}

/// Removes the `#` and the number with which the name of a dynamic child ends.
pub(super) fn without_number(name: &str) -> &str {
    match name.rsplit_once('#') {
        Some((name, number)) if number.bytes().all(|byte| byte.is_ascii_digit()) => name,
        _ => name,
    }
}

/// Splits the path in a variable into its parts. A separator does not end a part if it belongs to
/// the name that `path` has at that depth.
fn split_variable(variable: &str, path: &str) -> Vec<Part> {
    let mut parts = Vec::new();
    let mut names = path.split('/').skip(1);
    let mut unread = Some(variable).filter(|variable| !variable.is_empty());
    while let Some(text) = unread {
        let is_next = |spelling: &String| {
            let after = text.strip_prefix(spelling.as_str());
            after.is_some_and(|after| after.is_empty() || after.starts_with(SEPARATOR))
        };
        let spelled = names.next().and_then(|name| {
            let spellings = [name, without_number(name)].map(as_variable);
            spellings.into_iter().find(is_next)
        });
        let end = match spelled {
            Some(spelling) => spelling.len(),
            None => text.find(SEPARATOR).unwrap_or(text.len()),
        };

        let (part, after) = text.split_at(end);
        parts.push(match part {
            "ANY" => Part::Any,
            name => Part::Variable(name.to_owned()),
        });
        unread = after.strip_prefix(SEPARATOR);
    }
    parts
}

/// Converts a name to its form in an environment variable.
pub(super) fn as_variable(name: &str) -> String {
    let letters = name.chars().map(|c| {
        if c.is_alphanumeric() {
            c.to_uppercase().to_string()
        } else {
            "_".to_owned()
        }
    });
    letters.collect()
}

impl Pattern {
    fn of_text(path: &str) -> Option<Self> {
        let names = path.strip_prefix('/')?.split('/');
        let parts = names.map(|name| match name {
            "*" => Part::Any,
            name => Part::Name(name.to_owned()),
        });
        Some(Self::Written {
            text: path.to_owned(),
            parts: parts.collect(),
        })
    }

    /// Returns the parts of the pattern, for a comparison with `path`.
    fn parts(&self, path: &str) -> Cow<'_, [Part]> {
        match self {
            Self::Written { parts, .. } => parts.into(),
            Self::Variable(variable) => split_variable(variable, path).into(),
        }
    }

    pub(super) fn fits(&self, path: &str) -> bool {
        all_fit(&self.parts(path), path)
    }

    /// Returns whether `text` spells this pattern. The name in a variable has several spellings.
    pub(super) fn is_spelled(&self, text: &str) -> bool {
        let names: Vec<_> = text.split('/').skip(1).collect();
        let is_spelled = |(part, name): (&Part, &&str)| match part {
            Part::Any => *name == "*",
            Part::Name(wanted) => wanted == name,
            Part::Variable(wanted) => *name != "*" && *wanted == as_variable(name),
        };
        let parts = self.parts(text);
        names.len() == parts.len() && parts.iter().zip(&names).all(is_spelled)
    }

    /// Returns whether the pattern matches descendants of the supervisor at this path.
    pub(super) fn is_below(&self, path: &str) -> bool {
        let depth = path.matches('/').count();
        let parts = self.parts(path);
        depth < parts.len() && all_fit(&parts[..depth], path)
    }

    /// Returns whether the pattern has a wildcard for the children of the supervisor at this path.
    pub(super) fn has_wildcard_below(&self, path: &str) -> bool {
        let depth = path.matches('/').count();
        self.is_below(path) && self.parts(path)[depth] == Part::Any
    }

    /// Returns the number of names in `path` that the pattern matches literally.
    fn literal_names(&self, path: &str) -> usize {
        let parts = self.parts(path);
        parts.iter().filter(|part| **part != Part::Any).count()
    }

    /// Returns the section name for error messages.
    fn section(&self) -> String {
        match self {
            Self::Written { text, .. } => format!("tree.{text:?}"),
            Self::Variable(_) => String::new(),
        }
    }

    /// Returns the pattern as a path, for comparison with existing paths.
    pub(super) fn text(&self) -> String {
        self.text_below("")
    }

    /// Like `text`, for a pattern that [is below](Self::is_below) `path`. The names of a variable
    /// are spelled as in `path`, as far as it goes.
    pub(super) fn text_below(&self, path: &str) -> String {
        let mut spellings = path.split('/').skip(1);
        let parts = self.parts(path);
        let names = parts.iter().map(|part| match (part, spellings.next()) {
            (Part::Any, _) => "/*".to_owned(),
            (Part::Name(name), _) => format!("/{name}"),
            (Part::Variable(_), Some(name)) => format!("/{name}"),
            (Part::Variable(name), None) => format!("/{}", name.to_lowercase()),
        });
        names.collect()
    }
}

/// Returns whether `path` has a matching name for each part, and no other name.
fn all_fit(parts: &[Part], path: &str) -> bool {
    let names: Vec<_> = path.split('/').skip(1).collect();
    names.len() == parts.len() && parts.iter().zip(&names).all(|(part, name)| part.fits(name))
}

/// Removes the settings of the tree from a document, and returns them.
///
/// The rest of the document holds the program's own settings.
pub(super) fn take(document: &mut Document) -> Result<Vec<Rule>, ConfigError> {
    let tree = match &mut document.root.value {
        Value::Table(fields) => fields.extract_if(.., |field| field.name == "tree").next(),
        _ => None,
    };

    let error = |at: &Field, field: &str, message: &str| {
        ConfigError::new(document.origin(&at.place), field, message)
    };
    let is_table = |field: &Field| matches!(field.value, Value::Table(_));
    if let Some(tree) = tree.as_ref().filter(|tree| !is_table(tree)) {
        let message = "it has to have a table for each path, such as [tree.\"/shop/payments\"]";
        return Err(error(tree, "tree", message));
    }

    let mut rules = Vec::new();
    for table in tree.iter().flat_map(Field::children) {
        let name = format!("tree.{:?}", table.name);
        let pattern = Pattern::of_text(&table.name).ok_or_else(|| {
            error(
                table,
                &name,
                "a path starts with a slash, such as \"/shop/payments\"",
            )
        })?;
        if !is_table(table) {
            return Err(error(table, &name, "it has to be a table"));
        }
        read(document, &pattern, Section::new(table), &mut rules)?;
    }

    // The variables come last, so that they override the file.
    for (path, field) in &document.tree_variables {
        // A variable is wrapped in a table of one field, so that it is read like a section of the
        // file. A lenient section reads the value from its text, so quotes are optional.
        let section = Section::new(&Field::table("", Place::Whole, vec![field.clone()]));
        read(
            document,
            &Pattern::Variable(as_variable(path)),
            section.lenient(),
            &mut rules,
        )?;
    }
    Ok(rules)
}

/// Adds a rule for each field of a section.
fn read(
    document: &Document,
    path: &Pattern,
    mut section: Section,
    rules: &mut Vec<Rule>,
) -> Result<(), ConfigError> {
    let settings = fields::read(&mut section).map_err(|error| match path {
        Pattern::Written { .. } => {
            document.error(&error, &format!("{}.{}", path.section(), error.name))
        }
        Pattern::Variable(_) => document.error(&error, ""),
    })?;
    rules.extend(settings.into_iter().map(|(field, setting, place)| Rule {
        path: path.clone(),
        field,
        setting,
        place: document.origin(&place),
    }));
    Ok(())
}
