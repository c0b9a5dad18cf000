//! Tests of a single node that reloads its certificate and its gossip keys, in virtual time.

use std::fs;
use std::path::Path;
use std::time::Duration;

use tokio::time::sleep;
use treewarden_base::clock::skew;
use treewarden_certs::Authority;
use treewarden_cluster::Node;
use treewarden_cluster::datagram::Key;
use treewarden_cluster::membership::Metadata;
use treewarden_cluster::transport::{Credentials, Identity};
use treewarden_test_node::{config, start_with};
use treewarden_test_support::temp_dir;

/// Long enough for a node to report files that it fails to reload.
const SEVERAL_CHECKS: Duration = Duration::from_secs(5);

/// Writes the files of the node `a`, with a certificate that is valid for `days`.
fn issue(dir: &Path, days: u32) -> Credentials {
    let authority = Authority::generate("test", 1000).unwrap();
    let identity = Identity::new("test", "a").unwrap();
    let issued = authority.issue(&identity, days).unwrap();
    let ca = &authority.issued().certificate;
    fs::write(dir.join("ca.pem"), ca).unwrap();
    fs::write(dir.join("a.pem"), &issued.certificate).unwrap();
    fs::write(dir.join("a-key.pem"), &issued.key).unwrap();
    Credentials::from_pem(
        ca.as_bytes(),
        issued.certificate.as_bytes(),
        issued.key.as_bytes(),
    )
    .unwrap()
}

async fn start(credentials: &Credentials) -> Node {
    start_with("a", config("a").credentials(credentials.clone())).await
}

async fn published_expiry(node: &Node) -> Option<Duration> {
    sleep(SEVERAL_CHECKS).await;
    let metadata = node.agent().metadata();
    let seconds = metadata.values.get("$certificate")?.parse().unwrap();
    Some(Duration::from_secs(seconds))
}

#[tokio::test(start_paused = true)]
async fn expiry_is_published_if_the_program_reloads_first() {
    let dir = temp_dir();
    issue(dir.path(), 5);
    let credentials = Credentials::from_dir(dir.path(), "a").unwrap();
    let node = start(&credentials).await;
    assert_eq!(published_expiry(&node).await, None);

    let renewed = issue(dir.path(), 365);
    credentials.reload().unwrap();
    assert_eq!(published_expiry(&node).await, renewed.ends_at());
}

#[tokio::test(start_paused = true)]
async fn expiry_is_published_again_after_the_metadata_is_replaced() {
    let dir = temp_dir();
    let node = start(&issue(dir.path(), 5)).await;
    let renewed = issue(dir.path(), 365);
    node.renew_credentials(&renewed).await;

    let replaced = node.agent().set_metadata(Metadata::default()).await;
    replaced.unwrap();
    assert_eq!(published_expiry(&node).await, renewed.ends_at());
}

#[tokio::test(start_paused = true)]
async fn refused_publication_of_the_expiry_is_repeated() {
    let dir = temp_dir();
    let node = start(&issue(dir.path(), 5)).await;
    let agent = node.agent();
    let mut entries = 0..;
    let mut fill = |metadata: &mut Metadata| {
        let key = entries.next().unwrap().to_string();
        metadata.values.insert(key, String::new());
    };
    while agent.change_metadata(&mut fill).await.is_ok() {}

    let renewed = issue(dir.path(), 365);
    node.renew_credentials(&renewed).await;
    assert_eq!(published_expiry(&node).await, None);

    let cleared = agent.change_metadata(|metadata| metadata.values.clear());
    cleared.await.unwrap();
    assert_eq!(published_expiry(&node).await, renewed.ends_at());
}

#[tokio::test(start_paused = true)]
async fn stopped_node_does_not_reload_its_keys() {
    let dir = temp_dir();
    let path = dir.path().join("gossip.key");
    let old = crate::key().to_hex();
    fs::write(&path, &old).unwrap();
    let node = start_with("a", config("a").key_file(&path).unwrap()).await;
    node.shutdown().await;

    let new = Key::generate().unwrap().to_hex();
    fs::write(&path, format!("{old}\n{new}\n")).unwrap();
    sleep(SEVERAL_CHECKS).await;
    assert_eq!(node.system().health().read(), []);
}

#[tokio::test(start_paused = true)]
async fn shutdown_clears_the_problems_of_the_certificate() {
    let dir = temp_dir();
    issue(dir.path(), 5);
    let node = start(&Credentials::from_dir(dir.path(), "a").unwrap()).await;
    fs::remove_file(dir.path().join("a.pem")).unwrap();
    sleep(SEVERAL_CHECKS).await;

    skew::AHEAD.set(Duration::from_secs(6 * 24 * 3600));
    let before = node.system().health().read();
    node.shutdown().await;
    let after = node.system().health().read();
    skew::AHEAD.set(Duration::ZERO);
    assert_eq!(before.len(), 2, "{before:?}");
    assert_eq!(after, []);
}
