//! Errors in a configuration, and suggestions for misspelled names.

use std::fmt;

use super::Place;

/// The largest number of known names that a message lists.
const LISTED_MAX: usize = 30;

/// An invalid field, with its location.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// Where the field was written. For a missing field, where its section was written.
    pub place: Place,
    /// The names of the enclosing sections, each followed by a dot.
    pub prefix: String,
    /// The name of the field. It is empty if the error is not about one field.
    pub name: String,
    /// What is wrong.
    pub problem: Problem,
}

/// What is wrong with a field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The section has no such field.
    Unknown {
        /// The fields that it has, sorted.
        known: Vec<&'static str>,
    },
    /// The value has another type.
    Type {
        /// The expected type, with its article.
        wanted: &'static str,
        /// The TOML name of the actual type.
        found: &'static str,
    },
    /// The value has the right type, but is not allowed.
    Value {
        /// The value as it was written.
        found: String,
        /// The allowed values.
        bound: String,
    },
    /// Any other problem, as a complete message.
    Other(String),
}

impl Error {
    pub(super) fn at(place: Place, message: impl Into<String>) -> Self {
        Self {
            place,
            prefix: String::new(),
            name: String::new(),
            problem: Problem::Other(message.into()),
        }
    }

    /// Returns the full name of the field, such as `links.ping_interval`.
    pub fn field(&self) -> String {
        format!("{}{}", self.prefix, self.name)
    }

    /// Returns the cause and the remedy, without the location.
    pub fn message(&self) -> String {
        self.problem.message(&self.name)
    }
}

impl Problem {
    /// Returns the message for a field with this name.
    pub fn message(&self, name: &str) -> String {
        match self {
            Self::Unknown { known } => no_such("field", name, known.iter().copied()),
            Self::Type { wanted, found } => {
                let article = if found.starts_with(['a', 'i']) {
                    "an"
                } else {
                    "a"
                };
                format!("it has to be {wanted}, but it is {article} {found}")
            }
            Self::Value { found, bound } => format!("it is {found}; it has to be {bound}"),
            Self::Other(message) => message.clone(),
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.place {
            Place::Whole => {}
            Place::Line(line) => write!(f, "line {line}: ")?,
            Place::Variable(name) => write!(f, "{name}: ")?,
        }
        if !self.name.is_empty() {
            write!(f, "{}: ", self.field())?;
        }
        f.write_str(&self.message())
    }
}

impl std::error::Error for Error {}

/// Returns a message for an unknown name. It suggests the nearest known name, or lists them all.
pub fn no_such<'n>(what: &str, name: &str, known: impl IntoIterator<Item = &'n str>) -> String {
    let mut known: Vec<_> = known.into_iter().collect();
    known.sort_unstable();
    known.dedup();
    // In a short name, two changed letters are more likely another word than a typo.
    let distance_max = (name.chars().count() / 3).clamp(1, 3);
    let name = name.to_lowercase();
    let distance = |known: &str| strsim::damerau_levenshtein(&name, &known.to_lowercase());
    let nearest = known.iter().map(|known| (distance(known), *known)).min();
    if let Some((_, nearest)) = nearest.filter(|(distance, _)| *distance <= distance_max) {
        return format!("there is no such {what}; did you mean {nearest:?}?");
    }
    let more = known.len().saturating_sub(LISTED_MAX);
    known.truncate(LISTED_MAX);
    match (known.join(", "), more) {
        (list, _) if list.is_empty() => format!("there is no such {what}"),
        (list, 0) => format!("there is no such {what}; there are: {list}"),
        (list, more) => format!("there is no such {what}; there are: {list}, and {more} more"),
    }
}
