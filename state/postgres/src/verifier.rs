//! Verifies a server's certificate.
//!
//! rustls does the work wherever it can. The `openssl` commands in PostgreSQL's manual produce
//! three kinds of certificates that libpq accepts and rustls rejects. They are accepted only on
//! the authority of the user's root certificate file, never of the system's trust store:
//!
//! - A self-signed certificate that is marked as a CA, if the file contains it.
//! - An X.509 version 1 certificate, if a certificate in the file has signed it directly.
//! - A certificate whose host name is in its common name, if it has no alternative name of that
//!   type and no CA has name constraints.

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use tokio_rustls::rustls::crypto::{self, WebPkiSupportedAlgorithms};
use tokio_rustls::rustls::pki_types::{
    CertificateDer, ServerName, SignatureVerificationAlgorithm, SubjectPublicKeyInfoDer, UnixTime,
};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::{
    CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};
use webpki::RawPublicKeyEntity;
use x509_cert::der::oid::db::rfc4519::COMMON_NAME;
use x509_cert::der::{Decode, Encode, asn1::AnyRef};
use x509_cert::ext::pkix::{NameConstraints, SubjectAltName, name::GeneralName};
use x509_cert::{Certificate, Version};

/// What to verify. The server must always prove that it has its certificate's private key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Check {
    Nothing,
    Chain,
    ChainAndName,
}

/// The system's trust store, which is loaded when a handshake first needs it.
pub(crate) type SystemRoots = OnceLock<RootCertStore>;

#[derive(Debug)]
pub(crate) struct Verifier {
    check: Check,
    /// The contents of the root certificate file.
    trusted: Vec<CertificateDer<'static>>,
    system: Option<Arc<SystemRoots>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    pub(crate) fn new(
        check: Check,
        trusted: Vec<CertificateDer<'static>>,
        system: Option<Arc<SystemRoots>>,
    ) -> Self {
        Self {
            check,
            trusted,
            system,
            algorithms: treewarden_base::tls::provider().signature_verification_algorithms,
        }
    }

    /// Verifies the server's certificate `der` against the root certificate file alone, including
    /// the three exceptions in the module's documentation.
    fn verify_with_file(
        &self,
        der: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        now: UnixTime,
    ) -> Result<(), Error> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(self.trusted.iter().cloned());
        let chain = self.verify_chain(der, intermediates, &roots, now);

        // libpq accepts two forms that rustls can reject: a self-signed certificate that is itself
        // in the file, and a certificate of version 1.
        if let Err(error) = chain {
            let certificate = parse(der)?;
            let tbs = certificate.tbs_certificate();
            let is_self_issued = tbs.subject() == tbs.issuer();
            let is_pinned = is_self_issued && self.trusted.iter().any(|trusted| trusted == der);

            // Version 1 has no extensions. A certificate that has some anyway is not exempted,
            // because they would go unchecked.
            let is_version_1 = tbs.version() == Version::V1 && tbs.extensions().is_none();
            let is_trusted = is_pinned || is_version_1 && self.has_issuer_of(&certificate);
            if !is_trusted {
                // rustls would complain about the certificate's form, which is not the cause.
                return Err(if is_version_1 || is_self_issued {
                    CertificateError::UnknownIssuer.into()
                } else {
                    error
                });
            }

            // The check of the chain has failed, so it does not vouch for the validity period.
            check_validity(&certificate, now)?;
        }

        if self.check == Check::Chain || verify_name(der, name).is_ok() {
            return Ok(());
        }

        // rustls has not checked the common name against name constraints.
        let mut issuers = self.trusted.iter().chain(intermediates);
        let is_unconstrained = issuers.all(|issuer| {
            parse(issuer).is_ok_and(|certificate| !has_name_constraints(&certificate))
        });
        if is_unconstrained && has_legacy_name(&parse(der)?, &name.to_str()) {
            Ok(())
        } else {
            Err(CertificateError::NotValidForName.into())
        }
    }

    fn verify_chain(
        &self,
        der: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        roots: &RootCertStore,
        now: UnixTime,
    ) -> Result<(), Error> {
        let certificate = ParsedCertificate::try_from(der)?;
        let all = self.algorithms.all;
        verify_server_cert_signed_by_trust_anchor(&certificate, roots, intermediates, now, all)
    }

    /// Returns whether a certificate in the file has signed `certificate`.
    fn has_issuer_of(&self, certificate: &Certificate) -> bool {
        let tbs = certificate.tbs_certificate();
        let (Ok(message), Ok(algorithm), Some(signature)) = (
            tbs.to_der(),
            tbs.signature().to_der(),
            certificate.signature().as_bytes(),
        ) else {
            return false;
        };
        let Ok(algorithm) = AnyRef::from_der(&algorithm) else {
            return false;
        };
        let mut algorithms = self.algorithms.all.to_vec();
        algorithms.retain(|candidate| candidate.signature_alg_id().as_ref() == algorithm.value());
        let mut issuers = self
            .trusted
            .iter()
            .filter_map(|trusted| parse(trusted).ok());
        issuers.any(|issuer| {
            issuer.tbs_certificate().subject() == tbs.issuer()
                && !has_name_constraints(&issuer)
                && is_signed_by(&issuer, &algorithms, &message, signature)
        })
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        der: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.check == Check::Nothing {
            return Ok(ServerCertVerified::assertion());
        }
        let verified = self.verify_with_file(der, intermediates, name, now);
        let verified = verified.or_else(|error| {
            let Some(system) = &self.system else {
                return Err(error);
            };
            let roots = system.get_or_init(treewarden_base::tls::system_roots);
            match self.verify_chain(der, intermediates, roots, now) {
                Ok(()) => verify_name(der, name),
                Err(_) => Err(error),
            }
        });
        verified.map(|()| ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if ParsedCertificate::try_from(der).is_ok() {
            return crypto::verify_tls12_signature(message, der, signed, &self.algorithms);
        }
        let mut schemes = self.algorithms.mapping.iter();
        let algorithms = schemes.find(|(scheme, _)| *scheme == signed.scheme);
        let algorithms = algorithms.map_or(&[][..], |(_, algorithms)| algorithms);
        if is_signed_by(&parse(der)?, algorithms, message, signed.signature()) {
            Ok(HandshakeSignatureValid::assertion())
        } else {
            Err(CertificateError::BadSignature.into())
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if ParsedCertificate::try_from(der).is_ok() {
            return crypto::verify_tls13_signature(message, der, signed, &self.algorithms);
        }
        let key = public_key(&parse(der)?).ok_or(CertificateError::BadEncoding)?;
        crypto::verify_tls13_signature_with_raw_key(message, &key, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn parse(der: &CertificateDer<'_>) -> Result<Certificate, Error> {
    Certificate::from_der(der).map_err(|_| CertificateError::BadEncoding.into())
}

fn verify_name(der: &CertificateDer<'_>, name: &ServerName<'_>) -> Result<(), Error> {
    verify_server_name(&ParsedCertificate::try_from(der)?, name)
}

fn check_validity(certificate: &Certificate, now: UnixTime) -> Result<(), CertificateError> {
    let validity = certificate.tbs_certificate().validity();
    match now.as_secs() {
        now if now < validity.not_before.to_unix_duration().as_secs() => {
            Err(CertificateError::NotValidYet)
        }
        now if now > validity.not_after.to_unix_duration().as_secs() => {
            Err(CertificateError::Expired)
        }
        _ => Ok(()),
    }
}

fn public_key(certificate: &Certificate) -> Option<SubjectPublicKeyInfoDer<'static>> {
    let key = certificate.tbs_certificate().subject_public_key_info();
    key.to_der().ok().map(Into::into)
}

fn is_signed_by(
    signer: &Certificate,
    algorithms: &[&dyn SignatureVerificationAlgorithm],
    message: &[u8],
    signature: &[u8],
) -> bool {
    public_key(signer).is_some_and(|key| {
        RawPublicKeyEntity::try_from(&key).is_ok_and(|key| {
            let mut algorithms = algorithms.iter();
            algorithms.any(|algorithm| key.verify_signature(*algorithm, message, signature).is_ok())
        })
    })
}

fn has_name_constraints(certificate: &Certificate) -> bool {
    let constraints = certificate
        .tbs_certificate()
        .get_extension::<NameConstraints>();
    !matches!(constraints, Ok(None))
}

/// Applies libpq's additional rules: an IP address can be written as a DNS name, and the common
/// name counts if there is no alternative name of the host's type.
fn has_legacy_name(certificate: &Certificate, host: &str) -> bool {
    let tbs = certificate.tbs_certificate();
    let Ok(extension) = tbs.get_extension::<SubjectAltName>() else {
        return false;
    };
    let alternatives = extension.map(|(_, names)| names.0).unwrap_or_default();
    let is_ip = host.parse::<IpAddr>().is_ok();
    let mut has_same_type = false;
    for alternative in &alternatives {
        match alternative {
            GeneralName::DnsName(name) if is_ip && name.as_str() == host => return true,
            GeneralName::DnsName(_) => has_same_type |= !is_ip,
            GeneralName::IpAddress(_) => has_same_type |= is_ip,
            _ => {}
        }
    }
    let mut attributes = tbs.subject().iter();
    let common_name = attributes.find(|attribute| attribute.oid == COMMON_NAME);
    let common_name =
        common_name.and_then(|attribute| str::from_utf8(attribute.value.value()).ok());
    let matches = |name: &str| match (name.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((_, parent))) if !is_ip => domain.eq_ignore_ascii_case(parent),
        _ => name.eq_ignore_ascii_case(host),
    };
    !has_same_type && common_name.is_some_and(matches)
}
