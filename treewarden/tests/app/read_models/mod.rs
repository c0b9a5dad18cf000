//! Read models of an app, in views. `tests/tests/app` has those in PostgreSQL.

mod indexes;
mod views;
