//! The reader behind every TOML configuration format.
//!
//! [`Field::parse`] turns a text into a tree in which each field knows its line, and
//! [`Field::set_variable`] overrides one field from the environment. A [`Section`] then reads a
//! table field by field, with types and bounds, and rejects the fields that are left. Each format
//! converts [`Error`] into its own public error type. Files are read with [`crate::text::read`].

mod error;
mod field;
mod section;
#[cfg(test)]
mod tests;

pub use error::{Error, Problem, no_such};
pub use field::{Field, Place, Value};
pub use section::Section;
