//! [`Fields`]: names with their values, from a line of text or a table of a file. Each is taken out once; what is left over at the end is unknown.

use std::{collections::BTreeMap, fmt, time::Duration};

/// The value of a field.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Value {
    One(String),
    Many(Vec<String>),
}

/// A field, and where it stands.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Field {
    pub(crate) name: String,
    pub(crate) value: Value,
    /// From 1, if it is in a file.
    pub(crate) line: Option<usize>,
}

/// What is wrong with a field, and what it may be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldError {
    /// The line of the file, from 1, if there is one.
    pub line: Option<usize>,
    /// Which field; empty if it is about the whole.
    pub field: String,
    /// What is wrong, and what to write instead.
    pub why: String,
}

impl fmt::Display for FieldError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.field.is_empty() {
            true => f.write_str(&self.why),
            false => write!(f, "{}: {}", self.field, self.why),
        }
    }
}

impl std::error::Error for FieldError {}

/// See the [module](self).
#[derive(Clone, Debug)]
pub(crate) struct Fields {
    fields: Vec<Field>,
    known: Vec<&'static str>,
    /// Where each stands or stood.
    lines: BTreeMap<String, usize>,
    /// Where the whole stands.
    line: Option<usize>,
}

impl Fields {
    pub(crate) fn new(fields: Vec<Field>, line: Option<usize>) -> Self {
        let place = |field: &Field| Some((field.name.clone(), field.line?));
        Self {
            lines: fields.iter().filter_map(place).collect(),
            fields,
            known: Vec::new(),
            line,
        }
    }

    /// Reads `word name=value name="two words"`. The first word becomes the field `first`.
    pub(crate) fn of_line(text: &str, first: &str) -> Result<Self, FieldError> {
        let mut fields = Vec::new();
        for (number, word) in words(text)?.into_iter().enumerate() {
            let (name, value) = match word.split_once('=') {
                Some((name, value)) => (name, value),
                None if number == 0 => (first, &*word),
                None => {
                    let why = format!("{word:?} has no value; write it as {word}=..");
                    return Err(wrong(None, "", why));
                }
            };
            fields.push(Field {
                name: name.into(),
                value: Value::One(value.into()),
                line: None,
            });
        }
        Ok(Self::new(fields, None))
    }

    /// An error about one field, which was taken out or is missing.
    pub(crate) fn wrong(&self, name: &str, why: impl Into<String>) -> FieldError {
        let line = self.lines.get(name).copied();
        wrong(line.or(self.line), name, why.into())
    }

    fn take(&mut self, name: &'static str) -> Option<Field> {
        self.known.push(name);
        let at = self.fields.iter().position(|field| field.name == name)?;
        Some(self.fields.remove(at))
    }

    /// There can be such a field, though nobody takes it out here.
    pub(crate) fn knows(&mut self, name: &'static str) {
        self.known.push(name);
    }

    /// The text of a field that stays.
    pub(crate) fn peek(&self, name: &str) -> Option<&str> {
        let field = self.fields.iter().find(|field| field.name == name)?;
        match &field.value {
            Value::One(text) => Some(text),
            Value::Many(_) => None,
        }
    }

    /// All that is left, where any name will do.
    pub(crate) fn into_all(self) -> impl Iterator<Item = (String, Option<usize>, Value)> {
        let fields = self.fields.into_iter();
        fields.map(|field| (field.name, field.line, field.value))
    }

    /// What `read` makes of the text. `bound` says what it may be.
    pub(crate) fn read<T>(
        &mut self,
        name: &'static str,
        bound: &str,
        read: impl FnOnce(&str) -> Option<T>,
    ) -> Result<Option<T>, FieldError> {
        let Some(field) = self.take(name) else {
            return Ok(None);
        };
        let Value::One(text) = &field.value else {
            let why = format!("it is a list; it has to be {bound}");
            return Err(wrong(field.line, name, why));
        };
        match read(text.trim()) {
            Some(value) => Ok(Some(value)),
            None => {
                let why = format!("it is {text:?}; it has to be {bound}");
                Err(wrong(field.line, name, why))
            }
        }
    }

    /// The same for a field that has to be there.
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
        self.read(name, "a text", |text| {
            (!text.is_empty()).then(|| text.to_owned())
        })
    }

    pub(crate) fn time(&mut self, name: &'static str) -> Result<Option<Duration>, FieldError> {
        self.read(
            name,
            "a time with its unit, as 200ms, 30s or 2m, and a year at most",
            time,
        )
    }

    /// A part of a whole: above 0, and at most 1.
    pub(crate) fn share(&mut self, name: &'static str) -> Result<Option<f64>, FieldError> {
        self.read(name, "above 0 and at most 1, as 0.25", |text| {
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
        let bound = format!("a whole number from {min} to {max}");
        self.read(name, &bound, |text| {
            let number = text.replace('_', "").parse().ok()?;
            (min..=max).contains(&number).then_some(number)
        })
    }

    /// True if it is said to be so.
    pub(crate) fn is(&mut self, name: &'static str) -> Result<bool, FieldError> {
        let read = |text: &str| match text {
            "true" | "yes" => Some(true),
            "false" | "no" => Some(false),
            _ => None,
        };
        Ok(self.read(name, "true or false", read)?.unwrap_or(false))
    }

    /// Some texts; one alone may stand without a list.
    pub(crate) fn list(&mut self, name: &'static str) -> Vec<String> {
        match self.take(name).map(|field| field.value) {
            Some(Value::Many(texts)) => texts,
            Some(Value::One(text)) => vec![text],
            None => Vec::new(),
        }
    }

    /// Everything has been taken out that there can be.
    pub(crate) fn end(mut self) -> Result<(), FieldError> {
        let Some(field) = self.fields.first() else {
            return Ok(());
        };
        self.known.sort_unstable();
        self.known.dedup();
        let why = match self.known.contains(&&*field.name) {
            true => "it is there twice; keep one".to_owned(),
            false => format!(
                "there is no such field; there are {}",
                self.known.join(", ")
            ),
        };
        Err(wrong(field.line.or(self.line), &field.name, why))
    }
}

fn wrong(line: Option<usize>, field: &str, why: String) -> FieldError {
    FieldError {
        line,
        field: field.into(),
        why,
    }
}

/// Nothing here takes longer, and clocks can't count all times that can be written.
const TIME_MAX: Duration = Duration::from_secs(366 * 24 * 3600);

/// `200ms`, `1m 30s`; a year at most.
pub fn time(text: &str) -> Option<Duration> {
    let time = humantime::parse_duration(text).ok()?;
    (time <= TIME_MAX).then_some(time)
}

/// In the form that [`time`] reads, without blanks.
pub(crate) fn in_words(time: Duration) -> String {
    let time = Duration::from_millis(time.as_millis() as u64);
    humantime::format_duration(time)
        .to_string()
        .replace(' ', "")
}

/// A value as a word of a line.
pub(crate) fn quoted(text: &str) -> String {
    let has = |letters: &[char]| text.contains(letters);
    match (
        text.is_empty() || has(&['"', '\'']) || text.contains(char::is_whitespace),
        has(&['"']),
    ) {
        (false, _) => text.into(),
        (true, false) => format!("\"{text}\""),
        // Nothing that can be named has both.
        (true, true) => format!("'{}'", text.replace('\'', "")),
    }
}

/// Words between blanks; quotes keep those in them together.
fn words(text: &str) -> Result<Vec<String>, FieldError> {
    let mut words = Vec::new();
    let (mut word, mut quote) = (None::<String>, None);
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
        Some(open) => Err(wrong(None, "", format!("a quote {open} is never closed"))),
        None => Ok(words),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_a_word_and_fields_and_what_is_left_over_is_unknown() {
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
    fn an_error_names_the_field_what_it_is_and_what_it_may_be() {
        let mut fields = Fields::of_line("x by=soon share=2 n=0 is=perhaps", "kind").unwrap();
        for (error, part) in [
            (
                fields.time("by").unwrap_err(),
                "by: it is \"soon\"; it has to be a time",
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
    fn a_time_is_written_as_it_is_read() {
        for text in ["200ms", "30s", "1m30s", "10m"] {
            assert_eq!(time(text).map(in_words).as_deref(), Some(text));
        }
    }
}
