//! What is built on entities and their ranges: administration, read models, subscriptions and the
//! SQL inbox.

pub(crate) mod admin;
pub(crate) mod bulk;
pub(crate) mod history;
pub(crate) mod read_models;
#[cfg(feature = "postgres")]
pub(crate) mod sql_inbox;
pub(crate) mod subscriptions;
