//! What is built on entities and their ranges: administration, read models and subscriptions.

pub(crate) mod admin;
pub(crate) mod bulk;
pub(crate) mod history;
pub(crate) mod read_models;
pub(crate) mod subscriptions;
