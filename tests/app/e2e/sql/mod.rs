//! Exports, feeds and the SQL inbox, with a real PostgreSQL server.

mod exports;
mod feeds;
mod inbox;

use std::time::Duration;

use treewarden::runtime::System;
use treewarden_test_support::postgres::Server;
use treewarden_test_support::{until, until_async};

/// Waits until a query has this result.
async fn until_sql(server: &Server, query: &str, expected: &str) {
    until_async(&format!("{query} returns {expected}"), async || {
        tokio::time::sleep(Duration::from_millis(100)).await;
        server.sql(query) == expected
    })
    .await;
}

fn health(system: &System) -> String {
    format!("{:?}", system.health().read())
}

async fn until_reported(system: &System, text: &str) {
    until(text, || health(system).contains(text)).await;
}

fn metric(system: &System, name: &str) -> f64 {
    let families = system.metrics().read();
    let named = families.iter().filter(|family| family.name == name);
    let samples = named.flat_map(|family| &family.samples);
    samples.map(|sample| sample.value).sum()
}
