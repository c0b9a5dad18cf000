//! Certificates that are created as in PostgreSQL's manual, and the verifier's decisions on them.

use std::process::Command;
use std::time::Duration;

use tokio_rustls::rustls::client::danger::ServerCertVerifier;
use tokio_rustls::rustls::pki_types::{ServerName, UnixTime};
use treewarden_base::tls::certificates;
use treewarden_test_support::{TempDir, skip, temp_dir};

use crate::verifier::{Check, Verifier};

/// Without extensions, OpenSSL before 3.2 issues X.509 version 1 certificates.
const SCRIPT: &str = r#"
set -e
key="-nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1"
root() { name=$1 cn=$2; shift 2
    openssl req -new -x509 -days 9 -text $key -subj "/CN=$cn" -keyout $name.key -out $name.crt "$@"; }
issue() {
    openssl req -new $key -subj "/CN=$2" -keyout $1.key -out $1.csr
    echo "$4" >$1.ext
    openssl x509 -req -days 9 -in $1.csr -CA $3.crt -CAkey $3.key -CAcreateserial -out $1.crt ${4:+-extfile $1.ext}; }
root ca ca
root impostor ca
root self localhost
root constrained constrained -addext 'nameConstraints=permitted;DNS:example.com'
issue san other ca subjectAltName=DNS:localhost
issue v1 localhost ca
issue cn localhost ca basicConstraints=CA:FALSE
issue shadowed localhost ca subjectAltName=DNS:other
issue wildcard '*.example.com' ca
issue ip 127.0.0.1 ca
issue client app ca
issue outside-v1 localhost constrained
issue outside-cn localhost constrained basicConstraints=CA:FALSE
"#;

/// Returns a directory with `NAME.crt` and `NAME.key` for each certificate of the script.
pub(super) fn create() -> Option<TempDir> {
    if Command::new("openssl").arg("version").output().is_err() {
        skip("openssl");
        return None;
    }
    let directory = temp_dir();
    let mut shell = Command::new("sh");
    let output = shell.args(["-c", SCRIPT]).current_dir(&directory).output();
    let output = output.expect("failed to start a shell");
    assert!(output.status.success(), "{output:?}");
    Some(directory)
}

#[test]
fn legacy_certificates_need_a_trusted_signature_name_and_date() {
    let Some(directory) = create() else { return };
    let read = |name| certificates(&directory.path().join(format!("{name}.crt"))).expect(name);
    for (server, root, host, days, expected) in [
        ("v1", "ca", "LOCALHOST", 0, "Ok"),
        ("v1", "impostor", "localhost", 0, "Err"),
        ("v1", "ca", "other", 0, "NotValidForName"),
        ("v1", "ca", "localhost", 10, "Expired"),
        ("v1", "ca", "localhost", -1, "NotValidYet"),
        ("v1", "v1", "localhost", 0, "UnknownIssuer"),
        ("self", "self", "localhost", 0, "Ok"),
        ("self", "ca", "localhost", 0, "UnknownIssuer"),
        ("self", "self", "other", 0, "NotValidForName"),
        ("self", "self", "localhost", 10, "Expired"),
        ("cn", "ca", "localhost", 0, "Ok"),
        ("cn", "impostor", "localhost", 0, "Err"),
        ("shadowed", "ca", "localhost", 0, "NotValidForName"),
        ("wildcard", "ca", "db.example.com", 0, "Ok"),
        ("wildcard", "ca", "a.db.example.com", 0, "NotValidForName"),
        ("ip", "ca", "127.0.0.1", 0, "Ok"),
        ("ip", "ca", "127.0.0.2", 0, "NotValidForName"),
        ("outside-v1", "constrained", "localhost", 0, "Err"),
        ("outside-cn", "constrained", "localhost", 0, "Err"),
    ] {
        let verifier = Verifier::new(Check::ChainAndName, read(root), None);
        let name = ServerName::try_from(host).expect(host);
        let now = UnixTime::now()
            .as_secs()
            .saturating_add_signed(days * 86_400);
        let now = UnixTime::since_unix_epoch(Duration::from_secs(now));
        let result = verifier.verify_server_cert(&read(server)[0], &[], &name, &[], now);
        let result = format!("{result:?}");
        assert!(
            result.contains(expected),
            "{server}, {root}, {host}, {days}: {result}"
        );
    }
}

#[test]
fn system_roots_get_no_legacy_rules() {
    let Some(directory) = create() else { return };
    let read = |name| certificates(&directory.path().join(format!("{name}.crt"))).expect(name);
    let mut roots = tokio_rustls::rustls::RootCertStore::empty();
    roots.add_parsable_certificates(read("ca").into_iter().chain(read("self")));
    let system = std::sync::Arc::new(roots.into());
    let verifier = Verifier::new(Check::ChainAndName, Vec::new(), Some(system));
    let name = ServerName::try_from("localhost").expect("a host name");
    for (server, is_valid) in [("san", true), ("v1", false), ("cn", false), ("self", false)] {
        let result =
            verifier.verify_server_cert(&read(server)[0], &[], &name, &[], UnixTime::now());
        assert_eq!(result.is_ok(), is_valid, "{server}: {result:?}");
    }
}
