//! The dashboard, metrics, probes and drills of the runbook, with whole services and real tools.

pub(crate) mod actions;
mod alerts;
pub(crate) mod app;
mod audit;
pub(crate) mod counter;
mod dashboard;
mod drills;
mod entity;
mod figures;
mod http2;
mod page;
mod pods;
mod proxied_streams;
mod rolling_restart;
mod scrape;
mod server;
mod service;
#[path = "../../../ops/operate/tests/common/mod.rs"]
mod shared;
mod token;

mod common {
    pub(super) use treewarden_test_node::config as node_config;
    pub(super) use treewarden_test_support::{browser, program};

    pub(super) use super::shared::*;
    pub(super) use super::{app, counter};
}
