//! [`Instance`]: the start of the server process and the file of a table, which are cheap to check.
//!
//! The text of the start depends on `extra_float_digits`, which another client of a pooler can leave
//! in a session. So starts are compared as numbers. The text is stored as the session writes it.

use std::fmt;

use crate::postgres::schema::Schema;

const START: &str = "date_part('epoch', pg_postmaster_start_time())";
/// The last of the 15 digits that a start has at least, in seconds.
const PRECISION: f64 = 0.000_01;

#[derive(Clone, Debug)]
pub(super) struct Instance {
    start: String,
    file: String,
}

impl Instance {
    /// An SQL expression after which a transaction writes floats with at least 15 digits.
    pub(super) const PRECISELY: &str = "set_config('extra_float_digits', \
        greatest(current_setting('extra_float_digits')::int, 0)::text, true)";

    /// Returns the SQL expression for the text of the current instance.
    pub(super) fn expression(schema: &Schema) -> String {
        format!("concat({START}, pg_relation_filepath('{schema}.log'))")
    }

    pub(super) fn parse(text: &str) -> Self {
        let file = text.trim_start_matches(|next: char| next.is_ascii_digit() || next == '.');
        Self {
            start: text[..text.len() - file.len()].into(),
            file: file.into(),
        }
    }

    /// Returns the SQL condition that this is the current instance.
    pub(super) fn condition(&self, schema: &Schema) -> String {
        let start = self.seconds();
        let file = self.file.replace('\'', "''");
        format!(
            "abs({START} - {start}) < {PRECISION} \
             AND concat(pg_relation_filepath('{schema}.log')) = '{file}'"
        )
    }

    /// A damaged text counts as a start that no server has.
    fn seconds(&self) -> f64 {
        self.start.parse().unwrap_or(0.0)
    }
}

impl PartialEq for Instance {
    fn eq(&self, other: &Self) -> bool {
        self.file == other.file && (self.seconds() - other.seconds()).abs() < PRECISION
    }
}

impl fmt::Display for Instance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.start, self.file)
    }
}
