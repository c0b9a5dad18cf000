//! What components report about themselves: events, metrics, health, configuration, actions and
//! snapshots. A [`System`](crate::System) owns one registry of each kind.

pub(crate) mod action;
pub(crate) mod event;
pub(crate) mod health;
pub(crate) mod metric;
pub mod protection;
pub(crate) mod setup;
pub(crate) mod snapshot;
