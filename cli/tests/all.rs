//! Tests that run the `treewarden` command as a user does.

mod action_data;
mod backup;
mod certs;
mod chaos;
mod common;
#[cfg(target_os = "linux")]
mod dev;
mod long_actions;
mod member;
mod new;
mod operate;
mod store;
mod usage;
mod voters;
