//! The tree of a TOML document, in which each field knows where it was written.

use std::{num::IntErrorKind, sync::Arc};

use toml::{
    de::{DeTable, DeValue},
    value::Datetime,
};

use super::Error;
use crate::text;

/// Where a field was written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Place {
    /// The document as a whole.
    Whole,
    /// A line of the document, from 1.
    Line(usize),
    /// An environment variable.
    Variable(Arc<str>),
}

impl Place {
    /// Returns the line, if there is one.
    pub fn line(&self) -> Option<usize> {
        match self {
            Self::Line(line) => Some(*line),
            Self::Whole | Self::Variable(_) => None,
        }
    }
}

/// A named value. An item of an array is named by its index, and the document has no name.
#[derive(Clone, Debug, PartialEq)]
pub struct Field {
    /// The name within the enclosing table or array.
    pub name: String,
    /// Where it was written.
    pub place: Place,
    /// The value. For a variable, this is its text read as TOML, if that is possible.
    pub value: Value,
    /// The text of a scalar without its quotes, or of a variable exactly as it was written. In a
    /// document, a number loses its underscores, and a date has its standard form.
    pub text: Option<String>,
}

/// A TOML value.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs, reason = "the variants are TOML's types")]
pub enum Value {
    String(String),
    /// Wide enough for both `i64` and `u64`.
    Integer(i128),
    Float(f64),
    Boolean(bool),
    Datetime(Datetime),
    Array(Vec<Field>),
    Table(Vec<Field>),
}

impl Value {
    /// Returns TOML's name for the type.
    pub fn type_name(&self) -> &'static str {
        match self {
            Self::String(_) => "string",
            Self::Integer(_) => "integer",
            Self::Float(_) => "float",
            Self::Boolean(_) => "boolean",
            Self::Datetime(_) => "datetime",
            Self::Array(_) => "array",
            Self::Table(_) => "table",
        }
    }
}

impl Field {
    /// Parses a document. Byte order marks and line endings are handled as they are in a file.
    ///
    /// # Errors
    ///
    /// Returns the first syntax error, with its line.
    pub fn parse(document: &str) -> Result<Self, Error> {
        let document = text::normalize(document.to_owned());
        let newlines: Vec<usize> = document.match_indices('\n').map(|(at, _)| at).collect();
        let line_of = |at: usize| newlines.partition_point(|newline| *newline < at) + 1;
        let table = DeTable::parse(&document).map_err(|error| {
            let line = line_of(error.span().map_or(0, |span| span.start));
            let hint = text::look_alike(document.lines().nth(line - 1).unwrap_or_default());
            Error::at(Place::Line(line), format!("{}{hint}", error.message()))
        })?;
        let table = DeValue::Table(table.into_inner());
        convert("", Place::Whole, &table, &|at| Place::Line(line_of(at)))
    }

    /// Creates a table.
    pub fn table(name: &str, place: Place, fields: Vec<Self>) -> Self {
        Self {
            name: name.to_owned(),
            place,
            value: Value::Table(fields),
            text: None,
        }
    }

    /// Creates a field from a text whose type only its reader knows, such as a variable.
    pub fn untyped(name: &str, place: Place, text: &str) -> Self {
        let parsed = DeValue::parse(text.trim()).ok();
        let parsed = parsed.and_then(|value| {
            convert(name, place.clone(), value.get_ref(), &|_| place.clone()).ok()
        });
        Self {
            name: name.to_owned(),
            place,
            value: parsed.map_or_else(|| Value::String(text.to_owned()), |field| field.value),
            text: Some(text.to_owned()),
        }
    }

    /// Overrides the field at `path` with an environment variable, and creates missing sections.
    ///
    /// # Errors
    ///
    /// Fails if the path leads through a field that is not a table.
    pub fn set_variable(
        &mut self,
        path: &[String],
        variable: &str,
        text: &str,
    ) -> Result<(), Error> {
        let place = Place::Variable(variable.into());
        let Some((name, rest)) = path.split_first() else {
            *self = Self::untyped(&self.name, place, text);
            return Ok(());
        };
        let Value::Table(fields) = &mut self.value else {
            let message = format!("{} is not a table, so it has no field {name}", self.name);
            return Err(Error::at(place, message));
        };
        // A table that came from a variable no longer matches that variable's text.
        self.text = None;
        let at = fields.iter().position(|field| field.name == *name);
        let at = at.unwrap_or_else(|| {
            fields.push(Self::table(name, place, Vec::new()));
            fields.len() - 1
        });
        fields[at].set_variable(rest, variable, text)
    }

    /// Returns the fields of a table or the items of an array. A scalar has none.
    pub fn children(&self) -> &[Self] {
        match &self.value {
            Value::Array(children) | Value::Table(children) => children,
            _ => &[],
        }
    }
}

/// Converts a parsed value and its descendants. `place_of` maps a byte offset in the document to
/// its place.
fn convert(
    name: &str,
    place: Place,
    value: &DeValue<'_>,
    place_of: &dyn Fn(usize) -> Place,
) -> Result<Field, Error> {
    let too_large = || Error::at(place.clone(), "the number is too large");
    let invalid = || Error::at(place.clone(), "the number is invalid");

    let (value, text) = match value {
        DeValue::String(text) => (Value::String(text.to_string()), Some(text.to_string())),
        DeValue::Integer(number) => {
            let parsed = i128::from_str_radix(number.as_str(), number.radix());
            let parsed = parsed.map_err(|error| match error.kind() {
                IntErrorKind::PosOverflow | IntErrorKind::NegOverflow => too_large(),
                _ => invalid(),
            })?;
            (Value::Integer(parsed), Some(number.to_string()))
        }
        DeValue::Float(number) => {
            // A number that overflows parses as infinity, which is valid only if written as `inf`.
            let parsed = number.as_str().parse::<f64>().map_err(|_| invalid())?;
            if parsed.is_infinite() && !number.as_str().contains("inf") {
                return Err(too_large());
            }
            (Value::Float(parsed), Some(number.to_string()))
        }
        DeValue::Boolean(is) => (Value::Boolean(*is), Some(is.to_string())),
        DeValue::Datetime(time) => (Value::Datetime(*time), Some(time.to_string())),
        DeValue::Array(items) => {
            let items = items.iter().enumerate().map(|(index, item)| {
                let place = place_of(item.span().start);
                convert(&index.to_string(), place, item.get_ref(), place_of)
            });
            (Value::Array(items.collect::<Result<_, _>>()?), None)
        }
        DeValue::Table(table) => {
            let fields = table.iter().map(|(key, value)| {
                let place = place_of(key.span().start);
                convert(key.get_ref(), place, value.get_ref(), place_of)
            });
            (Value::Table(fields.collect::<Result<_, _>>()?), None)
        }
    };

    Ok(Field {
        name: name.to_owned(),
        place,
        value,
        text,
    })
}
