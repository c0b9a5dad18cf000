//! Reads the fields of one table with their types and bounds.

use std::{fmt::Display, ops::RangeInclusive, time::Duration};

use super::{Error, Field, Place, Problem, Value};
use crate::duration;

/// A table that is being read.
///
/// Each method that reads a field returns `None` if the field is absent, and records its name as
/// known. [`finish`](Self::finish) then rejects the fields that were never read.
#[derive(Clone, Debug)]
pub struct Section {
    prefix: String,
    place: Place,
    fields: Vec<Field>,
    known: Vec<&'static str>,
    is_lenient: bool,
}

impl Section {
    /// Starts to read a document, or another table without a name of its own.
    pub fn new(table: &Field) -> Self {
        Self {
            prefix: String::new(),
            place: table.place.clone(),
            fields: table.children().to_vec(),
            known: Vec::new(),
            is_lenient: false,
        }
    }

    /// Reads each scalar from its trimmed text, so that quotes are optional, and accepts a single
    /// value in place of a list. The nested sections are lenient too. A text that TOML reads as a
    /// number or a date, such as `2024_01`, needs quotes to keep its exact form.
    #[must_use]
    pub fn lenient(mut self) -> Self {
        self.is_lenient = true;
        self
    }

    /// Returns all fields, for a table whose names are chosen by the user.
    pub fn fields(&self) -> &[Field] {
        &self.fields
    }

    /// Returns a field of any type.
    pub fn field(&mut self, name: &'static str) -> Option<&Field> {
        self.known.push(name);
        self.find(name)
    }

    fn find(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|field| field.name == name)
    }

    /// Returns an error at a field, or at this section if the field is absent.
    pub fn error(&self, name: &str, problem: Problem) -> Error {
        let place = self.find(name).map_or(&self.place, |field| &field.place);
        Error {
            place: place.clone(),
            prefix: self.prefix.clone(),
            name: name.to_owned(),
            problem,
        }
    }

    /// Returns an error for a value that is not allowed.
    pub fn invalid(&self, name: &str, found: impl Display, bound: impl Into<String>) -> Error {
        let found = found.to_string();
        let bound = bound.into();
        self.error(name, Problem::Value { found, bound })
    }

    /// Reads a field with `read`, which returns the offending value if its type is wrong.
    fn typed<T>(
        &mut self,
        name: &'static str,
        wanted: &'static str,
        read: impl for<'f> FnOnce(&Self, &'f Field) -> Result<T, &'f Value>,
    ) -> Result<Option<T>, Error> {
        self.known.push(name);
        let value = self.find(name).map(|field| read(self, field));
        value.transpose().map_err(|value| {
            let found = value.type_name();
            self.error(name, Problem::Type { wanted, found })
        })
    }

    /// Returns the text of a scalar, if this section takes it in place of a typed value.
    fn lenient_text<'f>(&self, field: &'f Field) -> Option<&'f str> {
        let text = field.text.as_deref().filter(|_| self.is_lenient);
        text.map(str::trim)
    }

    fn string_of<'f>(&self, field: &'f Field) -> Result<String, &'f Value> {
        match (self.lenient_text(field), &field.value) {
            (Some(text), _) => Ok(text.to_owned()),
            (None, Value::String(text)) => Ok(text.clone()),
            (None, other) => Err(other),
        }
    }

    fn nested<'f>(&self, name: &str, table: &'f Field) -> Result<Self, &'f Value> {
        match &table.value {
            Value::Table(_) => Ok(Self {
                prefix: format!("{}{name}.", self.prefix),
                is_lenient: self.is_lenient,
                ..Self::new(table)
            }),
            other => Err(other),
        }
    }

    /// Reads a nested table.
    pub fn section(&mut self, name: &'static str) -> Result<Option<Self>, Error> {
        self.typed(name, "a table", |this, field| this.nested(name, field))
    }

    /// Reads a nested table whose fields are all optional, so that an absent one is empty.
    pub fn section_or_empty(&mut self, name: &'static str) -> Result<Self, Error> {
        Ok(self.section(name)?.unwrap_or_else(|| Self {
            prefix: format!("{}{name}.", self.prefix),
            fields: Vec::new(),
            known: Vec::new(),
            place: self.place.clone(),
            is_lenient: self.is_lenient,
        }))
    }

    /// Reads an array of tables, which is written as `[[name]]`.
    pub fn sections(&mut self, name: &'static str) -> Result<Vec<Self>, Error> {
        let sections = self.typed(name, "", |this, field| match &field.value {
            Value::Array(items) => items.iter().map(|item| this.nested(name, item)).collect(),
            other => Err(other),
        });
        sections.map(Option::unwrap_or_default).map_err(|_| {
            let message = format!("it has to be a list of tables; start each with [[{name}]]");
            self.error(name, Problem::Other(message))
        })
    }

    /// Reads a string.
    pub fn string(&mut self, name: &'static str) -> Result<Option<String>, Error> {
        self.typed(name, "a string", Self::string_of)
    }

    /// Reads a list of strings.
    pub fn strings(&mut self, name: &'static str) -> Result<Option<Vec<String>>, Error> {
        self.typed(name, "a list of strings", |this, field| {
            match &field.value {
                Value::Array(items) => items.iter().map(|item| this.string_of(item)).collect(),
                _ if this.is_lenient => this.string_of(field).map(|one| vec![one]),
                other => Err(other),
            }
        })
    }

    /// Reads a table of strings. The error for an entry of another type names that entry.
    pub fn pairs(&mut self, name: &'static str) -> Result<Option<Vec<(String, String)>>, Error> {
        let wanted = "a table of strings";
        let Some(table) = self.typed(name, wanted, |this, field| this.nested(name, field))? else {
            return Ok(None);
        };

        let pair = |entry: &Field| match table.string_of(entry) {
            Ok(text) => Ok((entry.name.clone(), text)),
            Err(value) => {
                let wanted = "a string";
                let found = value.type_name();
                Err(table.error(&entry.name, Problem::Type { wanted, found }))
            }
        };
        let pairs: Result<_, _> = table.fields.iter().map(pair).collect();
        pairs.map(Some)
    }

    /// Reads a string and converts it with `parse`. `bound` describes what `parse` accepts.
    pub fn parsed<T>(
        &mut self,
        name: &'static str,
        bound: &str,
        parse: impl FnOnce(&str) -> Option<T>,
    ) -> Result<Option<T>, Error> {
        let Some(text) = self.string(name)? else {
            return Ok(None);
        };
        match parse(&text) {
            Some(value) => Ok(Some(value)),
            None => Err(self.invalid(name, format_args!("{text:?}"), bound)),
        }
    }

    /// Reads one of several words.
    pub fn word<T: Copy>(
        &mut self,
        name: &'static str,
        words: &[(&str, T)],
    ) -> Result<Option<T>, Error> {
        let known: Vec<_> = words.iter().map(|(word, _)| *word).collect();
        self.parsed(name, &format!("one of {}", known.join(", ")), |text| {
            let found = words.iter().find(|(word, _)| *word == text);
            found.map(|(_, value)| *value)
        })
    }

    /// Reads `true` or `false`. A lenient section also accepts `yes` and `no`.
    pub fn boolean(&mut self, name: &'static str) -> Result<Option<bool>, Error> {
        self.typed(name, "true or false", |this, field| {
            match (this.lenient_text(field), &field.value) {
                (Some("true" | "yes"), _) => Ok(true),
                (Some("false" | "no"), _) => Ok(false),
                (_, Value::Boolean(is)) => Ok(*is),
                (_, other) => Err(other),
            }
        })
    }

    /// Reads an integer within bounds.
    pub fn integer<T>(
        &mut self,
        name: &'static str,
        bounds: RangeInclusive<T>,
    ) -> Result<Option<T>, Error>
    where
        T: TryFrom<i128> + PartialOrd + Display,
    {
        let number = self.typed(name, "a whole number", |this, field| {
            let of_text = this.lenient_text(field);
            match (
                of_text.map(|text| text.replace('_', "").parse()),
                &field.value,
            ) {
                (_, Value::Integer(number)) => Ok(*number),
                (Some(Ok(number)), _) => Ok(number),
                (_, other) => Err(other),
            }
        })?;
        let within = |number| self.within(name, number, T::try_from(number).ok(), &bounds);
        number.map(within).transpose()
    }

    /// Reads an integer or a float within bounds.
    pub fn float(
        &mut self,
        name: &'static str,
        bounds: RangeInclusive<f64>,
    ) -> Result<Option<f64>, Error> {
        let number = self.typed(name, "a number", |this, field| {
            match (this.lenient_text(field).map(str::parse), &field.value) {
                (_, Value::Float(number)) => Ok(*number),
                (_, Value::Integer(number)) => Ok(*number as f64),
                (Some(Ok(number)), _) => Ok(number),
                (_, other) => Err(other),
            }
        })?;
        let within = |number| self.within(name, number, Some(number), &bounds);
        number.map(within).transpose()
    }

    fn within<T: PartialOrd + Display>(
        &self,
        name: &str,
        found: impl Display,
        value: Option<T>,
        bounds: &RangeInclusive<T>,
    ) -> Result<T, Error> {
        value.filter(|value| bounds.contains(value)).ok_or_else(|| {
            let bound = format!("from {} to {}", bounds.start(), bounds.end());
            self.invalid(name, found, bound)
        })
    }

    /// Reads a [duration](crate::duration) within bounds.
    pub fn duration(
        &mut self,
        name: &'static str,
        bounds: RangeInclusive<Duration>,
    ) -> Result<Option<Duration>, Error> {
        let wanted = "a duration such as \"500ms\" or \"2s\"";
        let Some(text) = self.typed(name, wanted, Self::string_of)? else {
            return Ok(None);
        };
        let remedy = match duration::parse(&text) {
            Ok(time) if bounds.contains(&time) => return Ok(Some(time)),
            Ok(_) => String::new(),
            Err(error) => format!("; {error}"),
        };
        let [min, max] = [*bounds.start(), *bounds.end()].map(duration::print);
        let bound = format!("a duration from {min} to {max}{remedy}");
        Err(self.invalid(name, format_args!("{text:?}"), bound))
    }

    /// Rejects the first field that was never read.
    pub fn finish(&self) -> Result<(), Error> {
        let mut names = self.fields.iter().map(|field| field.name.as_str());
        let Some(name) = names.find(|name| !self.known.contains(name)) else {
            return Ok(());
        };
        let mut known = self.known.clone();
        known.sort_unstable();
        known.dedup();
        Err(self.error(name, Problem::Unknown { known }))
    }
}
