//! Certificates that are created as in PostgreSQL's manual, and the verifier's decisions on them.

use std::path::Path;
use std::time::Duration;

use tokio_rustls::rustls::client::danger::ServerCertVerifier;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use treewarden_base::tls::certificates;

use crate::verifier::{Check, Verifier};

/// The Unix time just after `create.sh` issued the certificates, which are valid for nine days.
const ISSUED: u64 = 1_798_691_151;

fn after_days(days: i64) -> UnixTime {
    let seconds = ISSUED.saturating_add_signed(days * 86_400);
    UnixTime::since_unix_epoch(Duration::from_secs(seconds))
}

fn read(name: &str) -> Vec<CertificateDer<'static>> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/certificates");
    certificates(&directory.join(format!("{name}.crt"))).expect(name)
}

#[test]
fn legacy_certificates_need_a_trusted_signature_name_and_date() {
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
        let now = after_days(days);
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
    let mut roots = tokio_rustls::rustls::RootCertStore::empty();
    roots.add_parsable_certificates(read("ca").into_iter().chain(read("self")));
    let system = std::sync::Arc::new(roots.into());
    let verifier = Verifier::new(Check::ChainAndName, Vec::new(), Some(system));
    let name = ServerName::try_from("localhost").expect("a host name");
    for (server, is_valid) in [("san", true), ("v1", false), ("cn", false), ("self", false)] {
        let result = verifier.verify_server_cert(&read(server)[0], &[], &name, &[], after_days(0));
        assert_eq!(result.is_ok(), is_valid, "{server}: {result:?}");
    }
}
