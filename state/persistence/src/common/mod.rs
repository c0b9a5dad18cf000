//! The types and rules that the log engine and the row engine have in common.

pub(crate) mod binding;
pub(crate) mod error;
pub(crate) mod files;
pub(crate) mod history;
pub(crate) mod identity;
pub(crate) mod index_step;
pub(crate) mod names;
pub(crate) mod pacer;
pub(crate) mod polled;
pub(crate) mod recent;
pub(crate) mod record;
pub(crate) mod results;
pub(crate) mod token;
pub(crate) mod transaction;
pub(crate) mod types;
pub(crate) mod varint;
