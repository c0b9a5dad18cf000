//! Tests of `treewarden certs` and `treewarden secret`.

use std::{fs, path::Path, process::Output};

use treewarden_cluster::{datagram::Key, transport::Credentials};
use treewarden_test_support::temp_dir;

use crate::common;

fn certs(dir: &Path, args: &[&str]) -> Output {
    common::command()
        .arg("certs")
        .arg(dir)
        .args(args)
        .output()
        .unwrap()
}

#[test]
fn creates_credentials_and_adds_nodes_without_overwriting() {
    let scratch = temp_dir();
    let dir = &scratch.path().join("certs");
    let made = certs(dir, &["--nodes", "a,b", "--cluster", "prod"]);
    assert!(made.status.success(), "{made:?}");
    let before: Vec<_> = ["ca.pem", "a.pem", "gossip.key"]
        .map(|file| fs::read(dir.join(file)).unwrap())
        .into();
    let added = certs(dir, &["--nodes", "b,c"]);
    assert!(added.status.success(), "{added:?}");
    let said = String::from_utf8(added.stdout).unwrap();
    assert_eq!(said.lines().count(), 2, "only c's files: {said}");
    let after: Vec<_> = ["ca.pem", "a.pem", "gossip.key"]
        .map(|file| fs::read(dir.join(file)).unwrap())
        .into();
    assert_eq!(before, after);
    let mut ends = Vec::new();
    for node in ["a", "b", "c"] {
        let credentials = Credentials::from_dir(dir, node).unwrap();
        ends.push(credentials.ends_at().unwrap().as_secs() / 3600);
        assert_eq!(
            credentials.identity().uri(),
            format!("treewarden://prod/{node}")
        );
    }
    ends.sort_unstable();
    let are_apart = ends.windows(2).all(|two| two[1] - two[0] >= 12);
    assert!(are_apart, "not all end on one day: {ends:?}");
    let key = fs::read_to_string(dir.join("gossip.key")).unwrap();
    assert!(Key::from_hex(&key).is_ok());
}

#[cfg(unix)]
#[test]
fn private_keys_are_readable_only_by_their_owner() {
    use std::os::unix::fs::PermissionsExt;
    let scratch = temp_dir();
    let dir = scratch.path().join("certs");
    assert!(certs(&dir, &["--nodes", "a"]).status.success());
    for file in [".", "ca-key.pem", "a-key.pem", "gossip.key"] {
        let mode = fs::metadata(dir.join(file)).unwrap().permissions().mode();
        assert_eq!(mode & 0o077, 0, "{file} has mode {mode:o}");
    }
}

#[test]
fn invalid_arguments_are_rejected_before_writing_files() {
    let scratch = temp_dir();
    let dir = &scratch.path().join("certs");
    for (args, complaint) in [
        (&["--nodes", "a b"][..], "\"a b\""),
        (&["--nodes", "a,"], "\"\""),
        (&["--nodes", "ca"], "authority"),
        (&["--nodes", "a,a-key"], "another node"),
        (&["--nodes", "a", "--cluster", "x/y"], "\"x/y\""),
        (&["--nodes", "a", "--days", "0"], "between 1 and 3650"),
        (&["--nodes", "a", "--days", "x"], "x"),
        (&[], "--nodes"),
        (&["--nodes", "a", "--what"], "--what"),
    ] {
        let refused = certs(dir, args);
        let said = String::from_utf8(refused.stderr).unwrap();
        assert_eq!(refused.status.code(), Some(2), "{args:?}: {said}");
        assert!(said.contains(complaint), "{args:?}: {said}");
        assert!(!dir.exists(), "{args:?}");
    }
    assert!(
        certs(dir, &["--nodes", "a", "--cluster", "one"])
            .status
            .success()
    );
    let refused = certs(dir, &["--nodes", "b", "--cluster", "two"]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(!dir.join("b.pem").exists());
}

#[test]
fn missing_or_mismatched_certificates_are_rejected() {
    let scratch = temp_dir();
    let dir = &scratch.path().join("certs");
    assert!(certs(dir, &["--nodes", "a,b"]).status.success());
    let missing = Credentials::from_dir(dir, "c").unwrap_err();
    assert!(missing.to_string().contains("c.pem"), "{missing}");
    fs::write(dir.join("b.pem"), "nothing").unwrap();
    let empty = Credentials::from_dir(dir, "b").unwrap_err();
    assert!(empty.to_string().contains("b.pem"), "{empty}");
    let mixed = Credentials::from_files(
        &dir.join("ca.pem"),
        &dir.join("a.pem"),
        &dir.join("b-key.pem"),
    );
    assert!(mixed.is_err(), "a certificate and the key of another");
    let authority = Credentials::from_files(
        &dir.join("ca.pem"),
        &dir.join("ca.pem"),
        &dir.join("ca-key.pem"),
    );
    assert!(authority.is_err(), "the authority is no node");
    let elsewhere = temp_dir();
    assert!(certs(elsewhere.path(), &["--nodes", "a"]).status.success());
    let foreign = Credentials::from_files(
        &elsewhere.path().join("ca.pem"),
        &dir.join("a.pem"),
        &dir.join("a-key.pem"),
    );
    let foreign = foreign.unwrap_err().to_string();
    assert!(foreign.contains("same authority"), "{foreign}");
}

#[test]
fn missing_certificate_is_reissued() {
    let scratch = temp_dir();
    let dir = &scratch.path().join("certs");
    assert!(certs(dir, &["--nodes", "a,b"]).status.success());
    // Simulate a crash or a full disk: the key was written, but the certificate was not.
    fs::remove_file(dir.join("b.pem")).unwrap();
    let again = certs(dir, &["--nodes", "a,b"]);
    assert!(again.status.success(), "{again:?}");
    Credentials::from_dir(dir, "b").unwrap();
}

/// Every write to `/dev/full` fails.
#[cfg(target_os = "linux")]
#[test]
fn stdout_write_error_is_reported_with_exit_code_one() {
    let full = fs::File::options().write(true).open("/dev/full").unwrap();
    let told = common::command()
        .arg("--help")
        .stdout(full)
        .output()
        .unwrap();
    let said = String::from_utf8(told.stderr).unwrap();
    assert_eq!(told.status.code(), Some(1), "{said}");
    assert!(said.starts_with("treewarden: "), "{said}");
}

#[test]
fn files_saved_as_utf16_with_crlf_are_still_accepted() {
    let scratch = temp_dir();
    let dir = &scratch.path().join("certs");
    assert!(
        certs(dir, &["--nodes", "a", "--cluster", "prod"])
            .status
            .success()
    );
    let utf16 = |text: &str| -> Vec<u8> {
        let marked = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect()
    };
    for file in ["cluster", "ca.pem", "ca-key.pem", "a-key.pem"] {
        let text = fs::read_to_string(dir.join(file)).unwrap();
        fs::write(dir.join(file), utf16(&text)).unwrap();
    }
    // Remove the certificate of node a, as for a renewal.
    fs::remove_file(dir.join("a.pem")).unwrap();
    let added = certs(dir, &["--nodes", "a,b"]);
    assert!(added.status.success(), "{added:?}");
    for node in ["a", "b"] {
        let credentials = Credentials::from_dir(dir, node).unwrap();
        assert_eq!(credentials.identity().cluster, "prod");
    }
}

#[test]
fn unusable_ca_key_is_rejected_with_exit_code_two() {
    let scratch = temp_dir();
    let other = temp_dir();
    let dir = &scratch.path().join("certs");
    for dir in [dir, other.path()] {
        assert!(certs(dir, &["--nodes", "a"]).status.success());
    }
    let key = fs::read_to_string(dir.join("ca-key.pem")).unwrap();
    let foreign = fs::read_to_string(other.path().join("ca-key.pem")).unwrap();
    for (text, complaint) in [
        (foreign, "ca-key.pem does not belong to ca.pem"),
        (
            key.replace("PRIVATE", "ENCRYPTED PRIVATE"),
            "ca-key.pem has no usable private key",
        ),
        (key[..key.len() / 2].to_owned(), "line 1 is cut off"),
        (String::new(), "ca-key.pem"),
    ] {
        fs::write(dir.join("ca-key.pem"), &text).unwrap();
        let refused = certs(dir, &["--nodes", "b"]);
        let said = String::from_utf8(refused.stderr).unwrap();
        assert_eq!(refused.status.code(), Some(2), "{said}");
        assert!(said.contains(complaint), "{said}");
        assert!(!dir.join("b-key.pem").exists() && !dir.join("b.pem").exists());
    }
}

#[test]
fn each_secret_is_new_and_long_enough() {
    let secret = || {
        let (text, code) = common::said(&common::command().arg("secret").output().unwrap());
        assert_eq!(code, Some(0), "{text}");
        treewarden_certs::ClusterSecret::parse(&text).unwrap();
        text
    };
    assert_ne!(secret(), secret());
}
