//! Reads the TOML file of accepted findings, each with a reason and an expiry date.
//!
//! ```toml
//! [[accepted]]
//! finding = "OneWorker"
//! path = "/app/mail"         # a final * matches any rest of the path
//! reason = "mail can wait until it has restarted"
//! until = 2027-06-30         # the finding counts again from the next day
//! ```

use std::{
    fmt,
    path::{Path, PathBuf},
};

use time::{Date, Month};
use treewarden_base::{
    config::{Error, Field, Problem, Section, Value},
    text,
};

const FIELDS: [&str; 4] = ["finding", "path", "reason", "until"];

/// An audit finding that is accepted until a given date.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Accepted {
    /// The name of the finding.
    pub(crate) finding: String,
    /// The affected path. A final `*` matches any rest of the path.
    pub(crate) path: String,
    /// The reason for accepting it.
    pub(crate) reason: String,
    /// The last day on which it is accepted.
    pub until: Date,
}

/// An error in a file of accepted findings.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct AcceptedError {
    /// The file's path. It is empty for [`Accepted::from_toml`].
    pub(crate) file: PathBuf,
    /// The line, from 1, or 0 for the whole file.
    pub(crate) line: usize,
    /// The field's name. It is empty if the error is not about a known field.
    pub(crate) field: &'static str,
    /// The cause and the remedy.
    pub(crate) why: String,
}

impl fmt::Display for AcceptedError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.file.as_os_str().is_empty() {
            write!(f, "{}: ", self.file.display())?;
        }
        if self.line > 0 {
            write!(f, "line {}: ", self.line)?;
        }
        if !self.field.is_empty() {
            write!(f, "{}: ", self.field)?;
        }
        f.write_str(&self.why)
    }
}

impl Accepted {
    /// Reads a file of accepted findings.
    ///
    /// # Errors
    ///
    /// Returns the first problem, with its line and the remedy.
    pub(crate) fn from_file(path: &Path) -> Result<Vec<Self>, AcceptedError> {
        let read = text::read(path).map_err(|error| AcceptedError {
            file: PathBuf::new(),
            line: 0,
            field: "",
            why: format!("it cannot be read: {error}"),
        });
        let all = read.and_then(|text| Self::from_toml(&text));
        all.map_err(|error| AcceptedError {
            file: path.into(),
            ..error
        })
    }

    /// Reads accepted findings from TOML text.
    ///
    /// # Errors
    ///
    /// Returns the first problem, with its line and the remedy.
    pub fn from_toml(text: &str) -> Result<Vec<Self>, AcceptedError> {
        read(text).map_err(|error| {
            let field = FIELDS.into_iter().find(|field| *field == error.name);
            AcceptedError {
                file: PathBuf::new(),
                line: error.place.line().unwrap_or(0),
                field: field.unwrap_or(""),
                why: match (field, &*error.name) {
                    (Some(_), _) | (None, "") => error.message(),
                    (None, name) => format!("{name}: {}", error.message()),
                },
            }
        })
    }

    /// Returns whether this entry covers a finding.
    pub(super) fn is_about(&self, finding: &str, path: &str) -> bool {
        // The path of dynamic children itself ends with `*`, which the prefix also matches.
        let is_path = match self.path.strip_suffix('*') {
            Some(begin) => path.starts_with(begin),
            None => path == self.path,
        };
        self.finding.eq_ignore_ascii_case(finding) && is_path
    }
}

fn read(text: &str) -> Result<Vec<Accepted>, Error> {
    let mut whole = Section::new(&Field::parse(text)?);
    let entries = match whole.section("accepted") {
        // A single entry may be written as `[accepted]`.
        Ok(entry) => entry.into_iter().collect(),
        Err(_) => whole.sections("accepted")?,
    };
    whole.finish()?;
    entries.into_iter().map(entry).collect()
}

fn entry(mut entry: Section) -> Result<Accepted, Error> {
    // A misspelled field is reported before the one that it leaves missing.
    for field in FIELDS {
        entry.field(field);
    }
    entry.finish()?;
    let mut text = |field, wanted: &str| {
        let text = entry.parsed(field, wanted, |text| {
            Some(text.trim().to_owned()).filter(|text| !text.is_empty())
        })?;
        text.ok_or_else(|| missing(&entry, field, wanted))
    };
    Ok(Accepted {
        finding: text("finding", "the name of the finding, such as \"OneWorker\"")?,
        path: text("path", "the path that the audit shows, or \"*\" for all")?,
        reason: text("reason", "the reason why it may stay")?,
        until: until(&mut entry)?,
    })
}

fn until(entry: &mut Section) -> Result<Date, Error> {
    const WANTED: &str = "the last day on which it is accepted, such as 2027-06-30";
    let found = match entry.field("until").map(|field| &field.value) {
        None => return Err(missing(entry, "until", WANTED)),
        Some(Value::Datetime(moment)) => moment.date.map(|date| date.to_string()),
        Some(Value::String(text)) => Some(text.trim().to_owned()),
        Some(_) => None,
    };
    found.as_deref().and_then(day).ok_or_else(|| {
        let found = found.map_or("not a date".to_owned(), |found| format!("{found:?}"));
        entry.error(
            "until",
            Problem::Other(format!("it is {found}; write {WANTED}")),
        )
    })
}

fn missing(entry: &Section, field: &str, wanted: &str) -> Error {
    entry.error(
        field,
        Problem::Other(format!("it is missing; write {wanted}")),
    )
}

/// Parses a date such as `2027-06-30`.
fn day(text: &str) -> Option<Date> {
    let [year, month, day] = text.split('-').collect::<Vec<_>>()[..] else {
        return None;
    };
    if year.len() != 4 {
        return None;
    }
    let month = Month::try_from(month.parse::<u8>().ok()?).ok()?;
    Date::from_calendar_date(year.parse().ok()?, month, day.parse().ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = "\
[[accepted]]
finding = \"OneWorker\"
path = \"/app/mail\"
reason = \"mail can wait\"
until = 2027-06-30
";

    #[test]
    fn accepted_finding_is_matched_by_name_and_path() {
        let all = Accepted::from_toml(GOOD).expect("it is right");
        assert_eq!(all.len(), 1);
        assert!(all[0].is_about("OneWorker", "/app/mail"));
        assert!(all[0].is_about("oneworker", "/app/mail"));
        assert!(!all[0].is_about("OneWorker", "/app/mail/1"));
        assert!(!all[0].is_about("NoBound", "/app/mail"));
        let below = Accepted {
            path: "/app/*".into(),
            ..all[0].clone()
        };
        assert!(below.is_about("OneWorker", "/app/mail/1"));
        assert!(below.is_about("OneWorker", "/app/*"));
        assert!(!below.is_about("OneWorker", "/other"));
        // A quoted date and single brackets are unambiguous, so they are accepted.
        let other = GOOD.replace("2027-06-30", "' 2027-06-30 '");
        let other = other.replace("[[accepted]]", "[accepted]");
        assert_eq!(Accepted::from_toml(&other), Ok(all));
        assert_eq!(Accepted::from_toml("# nothing yet\n"), Ok(Vec::new()));
    }

    #[test]
    fn error_names_the_line_the_field_and_the_remedy() {
        for (from, to, line, field, why) in [
            ("2027-06-30", "\"30.06.2027\"", 5, "until", "as 2027-06-30"),
            ("2027-06-30", "'2027-02-30'", 5, "until", "as 2027-06-30"),
            ("2027-06-30", "7", 5, "until", "not a date"),
            ("until = 2027-06-30\n", "", 1, "until", "it is missing"),
            ("\"mail can wait\"", "\" \"", 4, "reason", "why it may stay"),
            (
                "reason",
                "because",
                4,
                "",
                "there are: finding, path, reason, until",
            ),
            (
                "[[accepted]]",
                "[[acepted]]",
                1,
                "",
                "did you mean \"accepted\"?",
            ),
            (
                "\"OneWorker\"",
                "\u{201c}OneWorker\u{201d}",
                2,
                "",
                "U+201C",
            ),
        ] {
            let error = Accepted::from_toml(&GOOD.replace(from, to)).expect_err(to);
            assert_eq!((error.line, error.field), (line, field), "{error}");
            assert!(error.why.contains(why), "{error}");
        }
    }
}
