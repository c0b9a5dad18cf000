//! Reads the fields of a fault or an experiment, from a line of text or a table of a file.

use std::{fmt, time::Duration};

use treewarden_base::{
    config::{self, Field, Place, Problem, Section},
    duration,
};

/// An invalid field of a fault or an experiment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub struct FieldError {
    /// The line in the file, from 1, if there is one.
    pub line: Option<usize>,
    /// The field's name. It is empty if the error is not about one field.
    pub field: String,
    /// The cause and the remedy.
    pub why: String,
}

impl fmt::Display for FieldError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.field.is_empty() {
            f.write_str(&self.why)
        } else {
            write!(f, "{}: {}", self.field, self.why)
        }
    }
}

#[doc(hidden)]
impl From<config::Error> for FieldError {
    fn from(error: config::Error) -> Self {
        Self {
            line: error.place.line(),
            why: error.message(),
            field: error.name,
        }
    }
}

/// A lenient [`Section`], with the field types of faults and experiments.
#[derive(Clone, Debug)]
pub(crate) struct Fields(pub(crate) Section);

impl Fields {
    pub(crate) fn new(table: &Field) -> Self {
        Self(Section::new(table).lenient())
    }

    /// Reads `word name=value name="two words"`. The first word becomes the field `first`.
    pub(crate) fn of_line(text: &str, first: &str) -> Result<Self, FieldError> {
        let mut fields: Vec<Field> = Vec::new();
        for (number, word) in words(text)?.into_iter().enumerate() {
            let (name, value) = match word.split_once('=') {
                Some((name, value)) => (name, value),
                None if number == 0 => (first, &*word),
                None => {
                    return Err(wrong(
                        "",
                        format!("{word:?} has no value; write {word}=VALUE"),
                    ));
                }
            };
            if fields.iter().any(|field| field.name == name) {
                return Err(wrong(name, "it is given twice; keep one".into()));
            }
            fields.push(Field::untyped(name, Place::Whole, value));
        }
        Ok(Self::new(&Field::table("", Place::Whole, fields)))
    }

    /// Returns an error at a field, or at the table if the field is missing.
    pub(crate) fn wrong(&self, name: &str, why: impl Into<String>) -> FieldError {
        self.0.error(name, Problem::Other(why.into())).into()
    }

    /// Reads a field with `read`. `bound` describes what `read` accepts.
    pub(crate) fn read<T>(
        &mut self,
        name: &'static str,
        bound: &str,
        read: impl FnOnce(&str) -> Option<T>,
    ) -> Result<Option<T>, FieldError> {
        Ok(self.0.parsed(name, bound, read)?)
    }

    /// Reads a required field with `read`.
    pub(crate) fn needed<T>(
        &mut self,
        name: &'static str,
        bound: &str,
        read: impl FnOnce(&str) -> Option<T>,
    ) -> Result<T, FieldError> {
        let found = self.read(name, bound, read)?;
        found.ok_or_else(|| self.wrong(name, format!("it is missing; it has to be {bound}")))
    }

    pub(crate) fn text(&mut self, name: &'static str) -> Result<Option<String>, FieldError> {
        self.read(name, "a non-empty string", |text| {
            (!text.is_empty()).then(|| text.to_owned())
        })
    }

    pub(crate) fn time(&mut self, name: &'static str) -> Result<Option<Duration>, FieldError> {
        Ok(self.0.duration(name, Duration::ZERO..=TIME_MAX)?)
    }

    pub(crate) fn share(&mut self, name: &'static str) -> Result<Option<f64>, FieldError> {
        self.read(name, "above 0 and at most 1, such as 0.25", |text| {
            let share: f64 = text.parse().ok()?;
            (share > 0.0 && share <= 1.0).then_some(share)
        })
    }

    pub(crate) fn number(
        &mut self,
        name: &'static str,
        min: u64,
        max: u64,
    ) -> Result<Option<u64>, FieldError> {
        Ok(self.0.integer(name, min..=max)?)
    }

    /// Reads a flag that is off by default.
    pub(crate) fn is(&mut self, name: &'static str) -> Result<bool, FieldError> {
        Ok(self.0.boolean(name)?.unwrap_or(false))
    }

    pub(crate) fn list(&mut self, name: &'static str) -> Result<Vec<String>, FieldError> {
        Ok(self.0.strings(name)?.unwrap_or_default())
    }

    pub(crate) fn table(&mut self, name: &'static str) -> Result<Option<Self>, FieldError> {
        Ok(self.0.section(name)?.map(Self))
    }

    pub(crate) fn tables(&mut self, name: &'static str) -> Result<Vec<Self>, FieldError> {
        Ok(self.0.sections(name)?.into_iter().map(Self).collect())
    }

    /// Rejects unknown fields.
    pub(crate) fn end(&self) -> Result<(), FieldError> {
        Ok(self.0.finish()?)
    }
}

fn wrong(field: &str, why: String) -> FieldError {
    FieldError {
        line: None,
        field: field.into(),
        why,
    }
}

/// The longest duration. It keeps sums of instants and durations from overflowing.
const TIME_MAX: Duration = Duration::from_secs(366 * 24 * 3600);

/// Parses a duration of at most a year.
pub fn time(text: &str) -> Option<Duration> {
    duration::parse(text).ok().filter(|time| *time <= TIME_MAX)
}

/// Formats a duration without spaces, to the millisecond.
pub(crate) fn in_words(time: Duration) -> String {
    let time = Duration::from_millis(time.as_millis() as u64);
    humantime::format_duration(time)
        .to_string()
        .replace(' ', "")
}

/// Quotes a value if it would not be one word of a line.
pub(crate) fn quoted(text: &str) -> String {
    let has = |letters: &[char]| text.contains(letters);
    match (
        text.is_empty() || has(&['"', '\'']) || text.contains(char::is_whitespace),
        has(&['"']),
    ) {
        (false, _) => text.into(),
        (true, false) => format!("\"{text}\""),
        (true, true) => format!("'{}'", text.replace('\'', r#"'"'"'"#)),
    }
}

/// Splits a line at white space outside of quotes.
fn words(text: &str) -> Result<Vec<String>, FieldError> {
    let mut words = Vec::new();
    let mut word = None::<String>;
    let mut quote = None;
    for letter in text.chars() {
        match (letter, quote) {
            (letter, Some(open)) if letter == open => quote = None,
            ('"' | '\'', None) => {
                quote = Some(letter);
                word.get_or_insert_default();
            }
            (letter, None) if letter.is_whitespace() => words.extend(word.take()),
            (letter, _) => word.get_or_insert_default().push(letter),
        }
    }
    words.extend(word);
    match quote {
        Some(open) => Err(wrong("", format!("the quote {open} is never closed"))),
        None => Ok(words),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_is_a_word_and_fields_and_extra_fields_are_rejected() {
        let line = "  slow  path=/app/mail by='1m 30s' \tname=\"card provider\" ";
        let mut fields = Fields::of_line(line, "kind").expect("it is one");
        assert_eq!(fields.text("kind"), Ok(Some("slow".into())));
        assert_eq!(fields.time("by"), Ok(Some(Duration::from_secs(90))));
        assert_eq!(fields.text("name"), Ok(Some("card provider".into())));
        let error = fields.end().expect_err("nobody asked for the path");
        assert_eq!(error.field, "path");
        assert!(error.why.contains("by, kind, name"), "{error}");
    }

    #[test]
    fn error_names_the_field_its_value_and_the_allowed_values() {
        let mut fields = Fields::of_line("x by=soon share=2 n=0 is=perhaps", "kind").unwrap();
        for (error, part) in [
            (
                fields.time("by").unwrap_err(),
                "by: it is \"soon\"; it has to be a duration",
            ),
            (
                fields.share("share").unwrap_err(),
                "share: it is \"2\"; it has to be above 0",
            ),
            (fields.number("n", 1, 8).unwrap_err(), "from 1 to 8"),
            (fields.is("is").unwrap_err(), "true or false"),
            (
                fields.needed("path", "a path", |_| Some(())).unwrap_err(),
                "it is missing",
            ),
        ] {
            assert!(error.to_string().contains(part), "{error}");
        }
        assert!(Fields::of_line("slow mail", "kind").is_err());
        assert!(Fields::of_line("slow path='/a", "kind").is_err());
    }

    #[test]
    fn a_quoted_name_is_read_back_unchanged() {
        for name in ["a b", "it's", "\"a\"", "it's \"a\"", "12 #34"] {
            let mut fields = Fields::of_line(&format!("name={}", quoted(name)), "kind").unwrap();
            assert_eq!(fields.text("name"), Ok(Some(name.into())));
        }
    }

    #[test]
    fn durations_of_earlier_releases_keep_their_meaning() {
        let units = "nanos nsec ns usec us µs millis msec ms seconds second secs sec s minutes minute \
            min mins m hours hour hr hrs h days day d weeks week wk wks w months month years year yr yrs y";
        let mut compared = 0;
        for unit in units.split(' ') {
            for number in ["0", "7", " 7 ", "1 000", "1.5", "0.025", "2h 3", "1m1"] {
                let text = format!("{number}{unit}");
                if let Ok(expected) = humantime::parse_duration(&text) {
                    assert_eq!(duration::parse(&text), Ok(expected), "{text}");
                    compared += 1;
                }
            }
        }
        assert!(compared > 250, "{compared}");
        let error = Fields::of_line("for=5M", "kind").unwrap().time("for");
        assert!(error.unwrap_err().why.contains("m for minutes"));
    }

    #[test]
    fn duration_round_trips_through_its_text() {
        for text in ["200ms", "30s", "1m30s", "10m"] {
            assert_eq!(time(text).map(in_words).as_deref(), Some(text));
        }
    }
}
