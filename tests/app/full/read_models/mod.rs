//! Read models of an app, in views. `tests/app/e2e` has those in PostgreSQL.

mod indexes;
mod views;
