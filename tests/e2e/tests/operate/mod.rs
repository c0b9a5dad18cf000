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
pub(crate) mod rolling_restart;
mod scrape;
mod server;
mod service;
#[path = "../../../../ops/operate/tests/common/mod.rs"]
mod shared;
mod token;

/// Opens a view of a dashboard, such as `#below=/app`, with the token that it has generated.
pub(crate) async fn open(
    browser: &treewarden_test_support::browser::Browser,
    page: std::net::SocketAddr,
    view: &str,
) {
    if let Some(token) = treewarden_operate::token_file::read(page.port()) {
        // The tab keeps the token, and then loads the view as a new page.
        browser.open(&format!("http://{page}/#token={token}")).await;
        browser.open("about:blank").await;
    }
    browser.open(&format!("http://{page}/{view}")).await;
}

mod common {
    pub(super) use treewarden_test_node::config as node_config;
    pub(super) use treewarden_test_support::{browser, program};

    pub(super) use super::shared::*;
    pub(super) use super::{app, counter};
}
