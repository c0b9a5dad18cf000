//! Which setting is for which path. Pure.

use toml::{Table, Value};

use super::{
    document::Document,
    fields::{self, Setting},
    near::no_such,
    place::{ConfigError, Origin},
};

/// One setting for all paths that fit.
#[derive(Clone, Debug)]
pub(super) struct Rule {
    pub(super) path: Pattern,
    pub(super) field: &'static str,
    pub(super) setting: Setting,
    pub(super) place: Origin,
}

impl Rule {
    /// A complaint about it.
    pub(super) fn wrong(&self, what: impl Into<String>) -> ConfigError {
        ConfigError::new(self.place.clone(), self.path.section(), what)
    }

    /// The one that counts for a path: with the most names, and of equal ones the last.
    pub(super) fn for_path<'r>(rules: &'r [Self], path: &str, field: &str) -> Option<&'r Self> {
        let fitting = rules
            .iter()
            .filter(|rule| rule.field == field && rule.path.fits(path));
        // Of several greatest ones, this takes the last.
        fitting.max_by_key(|rule| rule.path.names())
    }
}

/// The names that lead to a child, some of them open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Pattern {
    parts: Vec<Part>,
    /// As it was written; `None` in a variable, whose name has it.
    written: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Any,
    Name(String),
    /// In capitals, and with `_` for what is no letter or digit.
    Variable(String),
}

impl Part {
    fn fits(&self, name: &str) -> bool {
        // Dynamic children have a number behind their name.
        let without_number = match name.rsplit_once('#') {
            Some((name, number)) if number.bytes().all(|byte| byte.is_ascii_digit()) => name,
            _ => name,
        };
        match self {
            Self::Any => true,
            Self::Name(wanted) => wanted == name || wanted == without_number,
            Self::Variable(wanted) => *wanted == as_variable(without_number),
        }
    }
}

/// A name as it stands in a variable.
fn as_variable(name: &str) -> String {
    let letters = name.chars().map(|c| match c.is_alphanumeric() {
        true => c.to_uppercase().to_string(),
        false => "_".to_owned(),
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
        Some(Self {
            parts: parts.collect(),
            written: Some(path.to_owned()),
        })
    }

    fn of_variable(names: &[String]) -> Self {
        let parts = names.iter().map(|name| match &**name {
            "any" => Part::Any,
            name => Part::Variable(as_variable(name)),
        });
        Self {
            parts: parts.collect(),
            written: None,
        }
    }

    pub(super) fn fits(&self, path: &str) -> bool {
        self.names_fit(path, self.parts.len())
    }

    /// Whether a supervisor at this path is above all that fits.
    pub(super) fn is_below(&self, path: &str) -> bool {
        let depth = path.matches('/').count();
        depth < self.parts.len() && self.names_fit(path, depth)
    }

    fn names_fit(&self, path: &str, depth: usize) -> bool {
        let names: Vec<_> = path.split('/').skip(1).collect();
        let parts = &self.parts[..depth];
        names.len() == depth && parts.iter().zip(&names).all(|(part, name)| part.fits(name))
    }

    /// How many parts are names.
    fn names(&self) -> usize {
        let names = self.parts.iter().filter(|part| **part != Part::Any);
        names.count()
    }

    /// As errors name it.
    fn section(&self) -> String {
        match &self.written {
            Some(written) => format!("tree.{written:?}"),
            None => String::new(),
        }
    }

    /// For a comparison with paths that there are.
    pub(super) fn text(&self) -> String {
        let names = self.parts.iter().map(|part| match part {
            Part::Any => "/*".to_owned(),
            Part::Name(name) => format!("/{name}"),
            Part::Variable(name) => format!("/{}", name.to_lowercase()),
        });
        names.collect()
    }
}

/// Takes the settings of the tree out of a document.
pub(super) fn take(document: &mut Document) -> Result<Vec<Rule>, ConfigError> {
    let mut rules = Vec::new();
    let sections = match document.table.remove("tree") {
        None => Table::new(),
        Some(Value::Table(sections)) => sections,
        Some(_) => {
            let place = document.place_of(&["tree".to_owned()]);
            let wrong = "it has to be a section for each path, as [tree.\"/shop/payments\"]";
            return Err(ConfigError::new(place, "tree", wrong));
        }
    };
    for (path, section) in sections {
        let names = ["tree".to_owned(), path.clone()];
        let complaint = |wrong: &str| {
            let field = format!("tree.{path:?}");
            ConfigError::new(document.place_of(&names), field, wrong)
        };
        let pattern = Pattern::of_text(&path)
            .ok_or_else(|| complaint("a path begins with a slash, as \"/shop/payments\""))?;
        let Value::Table(section) = section else {
            return Err(complaint("it has to be a section with fields"));
        };
        for (name, value) in section {
            let place = document.place_of(&[&names[..], std::slice::from_ref(&name)].concat());
            let (field, setting) = fields::read(&name, &value).map_err(|wrong| {
                let wrong = wrong.unwrap_or_else(|| no_such("field", &name, fields::names()));
                ConfigError::new(place.clone(), format!("tree.{path:?}.{name}"), wrong)
            })?;
            rules.push(Rule {
                path: pattern.clone(),
                field,
                setting,
                place,
            });
        }
    }
    // After those of the file, so that they count before them.
    for (names, text, place) in std::mem::take(&mut document.of_tree) {
        let (name, path) = names
            .split_last()
            .map_or(("", &names[..]), |(name, path)| (&**name, path));
        let number = text.trim().parse().map(Value::Integer);
        let value = number.unwrap_or(Value::String(text));
        let (field, setting) = fields::read(name, &value).map_err(|wrong| {
            let wrong = wrong.unwrap_or_else(|| no_such("field", name, fields::names()));
            ConfigError::new(place.clone(), "", wrong)
        })?;
        rules.push(Rule {
            path: Pattern::of_variable(path),
            field,
            setting,
            place,
        });
    }
    Ok(rules)
}
