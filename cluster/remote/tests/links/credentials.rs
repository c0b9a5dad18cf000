//! Tests that certificates and keys in the formats of common tools either load or fail with an
//! error that names the remedy.

use rcgen::{
    BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose as Usage, IsCa, Issuer, KeyPair,
    SanType, date_time_ymd,
};
use tracing::Level;
use treewarden_remote::transport::{Credentials, CredentialsError};
use treewarden_testkit::LogCapture;

/// A certificate authority (CA).
struct Authority {
    pem: String,
    issuer: Issuer<'static, KeyPair>,
}

/// A certificate and its key.
struct Issued {
    certificate: String,
    key: String,
}

fn authority_params() -> CertificateParams {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

impl Authority {
    fn new() -> Self {
        Self::of(authority_params())
    }

    fn of(params: CertificateParams) -> Self {
        let key = KeyPair::generate().unwrap();
        let pem = params.self_signed(&key).unwrap().pem();
        let issuer = Issuer::new(params, key);
        Self { pem, issuer }
    }

    /// Creates an intermediate CA that is signed by this one.
    fn below(&self, name: &str) -> Self {
        self.below_with(name, authority_params())
    }

    fn below_with(&self, name: &str, mut params: CertificateParams) -> Self {
        let key = KeyPair::generate().unwrap();
        params
            .distinguished_name
            .push(rcgen::DnType::CommonName, name);
        let pem = params.signed_by(&key, &self.issuer).unwrap().pem();
        let issuer = Issuer::new(params, key);
        Self { pem, issuer }
    }

    fn issue(&self, change: impl FnOnce(&mut CertificateParams)) -> Issued {
        self.issue_for(KeyPair::generate().unwrap(), change)
    }

    fn issue_for(&self, key: KeyPair, change: impl FnOnce(&mut CertificateParams)) -> Issued {
        let mut params = CertificateParams::default();
        params.subject_alt_names = vec![SanType::URI("treewarden://prod/a".try_into().unwrap())];
        change(&mut params);
        Issued {
            certificate: params.signed_by(&key, &self.issuer).unwrap().pem(),
            key: key.serialize_pem(),
        }
    }

    fn credentials(&self, issued: &Issued) -> Result<Credentials, CredentialsError> {
        check(&self.pem, &issued.certificate, &issued.key)
    }
}

fn check(authority: &str, certificate: &str, key: &str) -> Result<Credentials, CredentialsError> {
    Credentials::from_pem(authority.as_bytes(), certificate.as_bytes(), key.as_bytes())
}

fn complaint(outcome: Result<Credentials, CredentialsError>) -> String {
    outcome
        .map(|_| "none")
        .expect_err("a complaint")
        .to_string()
}

#[test]
fn certificate_must_allow_client_and_server_auth() {
    let authority = Authority::new();
    for (usages, lacks) in [
        (vec![], None),
        (vec![Usage::ServerAuth, Usage::ClientAuth], None),
        (
            vec![Usage::ServerAuth],
            Some("not for client authentication"),
        ),
        (
            vec![Usage::ClientAuth],
            Some("not for server authentication"),
        ),
        (
            vec![Usage::EmailProtection],
            Some("needs both serverAuth and clientAuth"),
        ),
    ] {
        let issued = authority.issue(|params| params.extended_key_usages = usages.clone());
        match (authority.credentials(&issued), lacks) {
            (Ok(_), None) => {}
            (Err(error), Some(lacks)) => {
                let said = error.to_string();
                assert!(said.contains(lacks), "{usages:?}: {said}");
                assert!(
                    said.contains("serverAuth and clientAuth"),
                    "{usages:?}: {said}"
                );
            }
            (found, _) => panic!("{usages:?}: {found:?}"),
        }
    }
}

#[test]
fn node_certificate_is_matched_to_its_key_in_any_order() {
    let root = Authority::new();
    let between = root.below("between");
    let node = between.issue(|_| {});
    let other = between.issue(|_| {});
    let with_own = |certificates: &[&str]| check(&root.pem, &certificates.concat(), &node.key);
    with_own(&[&node.certificate, &between.pem]).unwrap();
    with_own(&[&between.pem, &node.certificate]).unwrap();
    with_own(&[&root.pem, &between.pem, &node.certificate]).unwrap();
    let one_file = [&node.key, &node.certificate, &between.pem]
        .map(String::as_str)
        .concat();
    check(&root.pem, &one_file, &one_file).unwrap();
    let keys = [&other.key, &node.key].map(String::as_str).concat();
    check(
        &root.pem,
        &[&*node.certificate, &between.pem].concat(),
        &keys,
    )
    .unwrap();
    let alone = complaint(with_own(&[&node.certificate]));
    assert!(alone.contains("certificates between the two"), "{alone}");
}

#[test]
fn several_cas_are_trusted_during_a_rotation() {
    let old = Authority::new();
    let new = Authority::new();
    // Join the files without a line break, as some editors do.
    let both = [old.pem.trim_end(), &new.pem].concat();
    for authority in [&old, &new] {
        let issued = authority.issue(|_| {});
        check(&both, &issued.certificate, &issued.key).unwrap();
    }
}

#[test]
fn invalid_credentials_report_the_cause_and_remedy() {
    let ours = Authority::new();
    let theirs = Authority::new();
    let expired = ours.issue(|params| params.not_after = date_time_ymd(2020, 1, 1));
    let future = ours.issue(|params| params.not_before = date_time_ymd(4000, 1, 1));
    let node = ours.issue(|_| {});
    let other = ours.issue(|_| {});
    let foreign = theirs.issue(|_| {});
    let nameless = ours.issue(|params| params.subject_alt_names.clear());
    let damaged = "-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----\n";
    let quoted_key = format!("\"{}\"", node.key);
    let mut key_lines: Vec<_> = node.key.lines().collect();
    key_lines.remove(2);
    for (outcome, expected) in [
        (
            ours.credentials(&expired),
            &["expired", "days ago", "issue a new one"][..],
        ),
        (ours.credentials(&future), &["valid only in", "clock"]),
        (ours.credentials(&foreign), &["from the same authority"]),
        (ours.credentials(&nameless), &["treewarden://CLUSTER/NODE"]),
        (
            check(&ours.pem, &node.certificate, &other.key),
            &["private key does not belong to the certificate"],
        ),
        (
            check(&ours.pem, &node.key, &node.key),
            &["has only PRIVATE KEY"],
        ),
        (
            check(&ours.pem, &node.certificate, &node.certificate),
            &["has only CERTIFICATE"],
        ),
        (
            check("", &node.certificate, &node.key),
            &["no CA certificate"],
        ),
        (
            check(damaged, &node.certificate, &node.key),
            &["the CA certificate cannot be used"],
        ),
        (
            check(&ours.pem, &node.certificate, &quoted_key),
            &["quotation mark"],
        ),
        (
            check(&ours.pem, &node.certificate, &key_lines.join("\n")),
            &["copied completely"],
        ),
    ] {
        let said = complaint(outcome);
        for part in expected {
            assert!(said.contains(part), "{said}");
        }
    }
}

#[test]
fn all_pem_key_formats_load_and_encrypted_keys_are_reported() {
    let authority = Authority::new();
    for (same, forms) in [
        (
            include_str!("keys/ec-pkcs8.pem"),
            &[
                include_str!("keys/ec-sec1.pem"),
                include_str!("keys/ec-pkcs8.pem"),
            ],
        ),
        (
            include_str!("keys/rsa-pkcs8.pem"),
            &[
                include_str!("keys/rsa-pkcs1.pem"),
                include_str!("keys/rsa-pkcs8.pem"),
            ],
        ),
    ] {
        let issued = authority.issue_for(KeyPair::from_pem(same).unwrap(), |_| {});
        for form in forms {
            check(&authority.pem, &issued.certificate, form).unwrap();
        }
        for encrypted in [
            include_str!("keys/ec-encrypted.pem"),
            include_str!("keys/ec-encrypted-older.pem"),
        ] {
            let said = complaint(check(&authority.pem, &issued.certificate, encrypted));
            assert!(
                said.contains("encrypted") && said.contains("openssl pkey"),
                "{said}"
            );
        }
    }
}

#[test]
fn credentials_report_their_expiry_time() {
    let authority = Authority::new();
    let issued = authority.issue(|params| params.not_after = date_time_ymd(2100, 1, 1));
    let ends_at = authority.credentials(&issued).unwrap().ends_at();
    assert_eq!(ends_at.map(|ends| ends.as_secs()), Some(4_102_444_800));
}

#[test]
fn expiry_is_the_earliest_in_the_chain_excluding_the_root() {
    let until = |year| {
        let mut params = authority_params();
        params.not_after = date_time_ymd(year, 1, 1);
        params
    };
    let root = Authority::of(until(2020));
    let between = root.below_with("between", until(2090));
    let other = root.below_with("other", until(2080));
    let node = between.issue(|params| params.not_after = date_time_ymd(2100, 1, 1));
    let chain = [&*node.certificate, &other.pem, &root.pem, &between.pem].concat();
    let ends_at = check(&root.pem, &chain, &node.key).unwrap().ends_at();
    assert_eq!(ends_at.map(|ends| ends.as_secs()), Some(3_786_912_000));
}

#[test]
fn renewed_certificate_is_found_beside_the_expired_one() {
    let authority = Authority::new();
    let old = authority.issue(|params| params.not_after = date_time_ymd(2020, 1, 1));
    let new = authority.issue_for(KeyPair::from_pem(&old.key).unwrap(), |_| {});
    for pair in [[&old, &new], [&new, &old]] {
        let both = pair.map(|issued| issued.certificate.as_str()).concat();
        check(&authority.pem, &both, &old.key).unwrap();
    }
}

#[test]
fn valid_certificate_that_expires_last_is_used_with_any_key() {
    let authority = Authority::new();
    let until =
        |year| move |params: &mut CertificateParams| params.not_after = date_time_ymd(year, 1, 1);
    let new = authority.issue(until(2100));
    let same_key = || KeyPair::from_pem(&new.key).unwrap();
    let others = [
        authority.issue_for(same_key(), until(2090)),
        authority.issue(until(2090)),
        authority.issue(until(2020)),
        Authority::new().issue_for(same_key(), until(2110)),
    ];

    for other in &others {
        for pair in [[other, &new], [&new, other]] {
            let certificates = pair.map(|issued| issued.certificate.as_str()).concat();
            let keys = pair.map(|issued| issued.key.as_str()).concat();
            let credentials = check(&authority.pem, &certificates, &keys).unwrap();
            let ends_at = credentials.ends_at().map(|ends| ends.as_secs());
            assert_eq!(ends_at, Some(4_102_444_800));
        }
    }
}

#[test]
fn later_expiry_does_not_select_the_certificate_of_another_node() {
    let authority = Authority::new();
    let a = authority.issue(|params| params.not_after = date_time_ymd(2090, 1, 1));
    let b = authority.issue(|params| {
        params.subject_alt_names = vec![SanType::URI("treewarden://prod/b".try_into().unwrap())];
    });
    let both = [a.key, a.certificate, b.key, b.certificate].concat();
    let credentials = check(&authority.pem, &both, &both).unwrap();
    assert_eq!(credentials.identity().node, "a");
}

#[test]
fn damaged_block_without_line_breaks_is_reported() {
    let authority = Authority::new();
    let node = authority.issue(|_| {});
    let load = |bundle: &str| check(bundle, &node.certificate, &node.key);

    let damaged = [&authority.pem, &authority.pem[1..]].concat();
    let said = complaint(load(&damaged.replace('\n', " ")));
    assert!(said.contains("five hyphens"), "{said}");

    let prose = "Copy from -----BEGIN CERTIFICATE----- to -----END CERTIFICATE-----\n";
    load(&[prose, &authority.pem].concat()).unwrap();
}

#[test]
fn skipped_block_of_certificates_is_logged_with_its_line() {
    let log = LogCapture::start(Level::WARN);
    let authority = Authority::new();
    let node = authority.issue(|_| {});
    let line = authority.pem.lines().count() + 1;

    for (label, is_logged) in [
        ("TRUSTED CERTIFICATE", true),
        ("PKCS7", true),
        ("CERTIFICATE", false),
        ("CERTIFICATE REQUEST", false),
        ("EC PARAMETERS", false),
    ] {
        let second = Authority::new().pem.replace("CERTIFICATE", label);
        let both = format!("{}{second}", authority.pem);
        check(&both, &node.certificate, &node.key).unwrap();

        let log = format!("{:?}", log.take());
        let names_block = log.contains(label) && log.contains(&format!("line={line}"));
        assert_eq!(names_block, is_logged, "{label}: {log}");
    }
}
