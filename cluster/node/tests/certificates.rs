//! Tests of `treewarden_certs::write` in a directory that has lost some of its files.

use std::{
    fs,
    path::{Path, PathBuf},
};

use treewarden_certs::{CertsError, Plan};
use treewarden_cluster::transport::Credentials;
use treewarden_test_support::temp_dir;
use treewarden_testkit::LogCapture;

fn write(dir: &Path, cluster: Option<&str>, nodes: &[&str]) -> Result<Vec<PathBuf>, CertsError> {
    treewarden_certs::write(&Plan {
        dir: dir.to_owned(),
        cluster: cluster.map(str::to_owned),
        nodes: nodes.iter().map(|node| (*node).to_owned()).collect(),
        days: 30,
    })
}

#[test]
fn lost_cluster_name_is_taken_from_the_node_certificates() {
    let dir = temp_dir();
    let dir = dir.path();
    write(dir, Some("shop"), &["a", "b"]).unwrap();
    fs::remove_file(dir.join("cluster")).unwrap();

    write(dir, None, &["c"]).unwrap();
    let added = Credentials::from_dir(dir, "c").unwrap();
    assert_eq!(added.identity().cluster, "shop");
    assert_eq!(fs::read_to_string(dir.join("cluster")).unwrap(), "shop\n");
}

#[test]
fn directory_without_its_cluster_file_rejects_another_name() {
    let dir = temp_dir();
    let dir = dir.path();
    write(dir, Some("prod"), &["a"]).unwrap();
    fs::remove_file(dir.join("cluster")).unwrap();

    let error = write(dir, Some("prd"), &["b"]).unwrap_err();
    assert!(
        matches!(&error, CertsError::OtherCluster { existing, .. } if existing == "prod"),
        "{error}"
    );
    write(dir, Some("prod"), &["b"]).unwrap();
}

#[test]
fn certificates_of_two_clusters_require_an_explicit_name() {
    let dir = temp_dir();
    let dir = dir.path();
    let other = temp_dir();
    write(dir, Some("shop"), &["a"]).unwrap();
    write(other.path(), Some("mail"), &["b"]).unwrap();
    fs::copy(other.path().join("b.pem"), dir.join("b.pem")).unwrap();
    fs::remove_file(dir.join("cluster")).unwrap();

    let error = write(dir, None, &["c"]).unwrap_err().to_string();
    assert!(error.contains("mail, shop"), "{error}");
    write(dir, Some("shop"), &["c"]).unwrap();
}

#[test]
fn new_gossip_key_beside_existing_certificates_is_reported() {
    let logs = LogCapture::start(tracing::Level::WARN);
    let dir = temp_dir();
    let dir = dir.path();
    write(dir, None, &["a"]).unwrap();
    write(dir, None, &["b"]).unwrap();
    assert_eq!(logs.lines().len(), 0);

    fs::remove_file(dir.join("gossip.key")).unwrap();
    let written = write(dir, None, &["c"]).unwrap();
    assert!(written.contains(&dir.join("gossip.key")));
    assert_eq!(logs.lines().len(), 1);
}

#[test]
fn certificate_without_its_key_is_kept_and_reported() {
    let logs = LogCapture::start(tracing::Level::WARN);
    let dir = temp_dir();
    let dir = dir.path();
    write(dir, None, &["a", "b"]).unwrap();
    fs::remove_file(dir.join("a-key.pem")).unwrap();

    // The key of a node outside the plan may have been moved to that node.
    write(dir, None, &["b", "c"]).unwrap();
    assert_eq!(logs.lines().len(), 0);

    assert!(write(dir, None, &["a", "b"]).unwrap().is_empty());
    let lines = logs.lines();
    assert_eq!(lines.len(), 1);
    assert!(format!("{lines:?}").contains("a-key.pem"), "{lines:?}");
}

#[test]
fn empty_file_is_rejected_before_anything_is_written() {
    for file in ["gossip.key", "a.pem"] {
        let dir = temp_dir();
        let dir = dir.path();
        write(dir, None, &["a"]).unwrap();
        fs::write(dir.join(file), "").unwrap();

        let error = write(dir, None, &["b", "a"]).unwrap_err().to_string();
        assert!(error.contains(&format!("{file}: it is empty")), "{error}");
        assert!(!dir.join("b-key.pem").exists());

        fs::remove_file(dir.join(file)).unwrap();
        write(dir, None, &["b", "a"]).unwrap();
        Credentials::from_dir(dir, "a").unwrap();
    }
}
