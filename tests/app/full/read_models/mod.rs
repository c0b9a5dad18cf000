//! Read models of an app, in views and feeds. `tests/app/e2e` has those in PostgreSQL.

mod feeds;
mod indexes;
mod views;
