//! Exports, feeds and the SQL inbox, with a real PostgreSQL server.

mod exports;
mod feeds;
mod inbox;
mod objects;
mod owners;
mod pending;

use std::process::Command;
use std::time::Duration;

use treewarden::runtime::System;
use treewarden_test_support::postgres::Server;
use treewarden_test_support::{built, until, until_async};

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

/// Runs `treewarden store` with arguments that have no spaces, and returns its output.
fn store_command(arguments: &str) -> String {
    let mut command = Command::new(built("treewarden"));
    let output = command
        .arg("store")
        .args(arguments.split(' '))
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

pub(super) fn take_over(url: &str, schema: &str) {
    store_command(&format!(
        "take-over {url} --app test --target --schema {schema}"
    ));
}
