//! Tests that run the `treewarden` command as a user does.

mod certs;
mod chaos;
mod common;
mod member;
mod new;
mod operate;
mod store;
mod store_postgres;
mod usage;
mod voters;
