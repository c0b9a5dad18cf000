//! [`CredentialsError`], the error of loading TLS credentials.

use std::{
    fmt, io,
    path::{Path, PathBuf},
};

use tokio_rustls::rustls::{self, CertificateError};

use crate::transport::{identity::IdentityError, pem::PemProblem};

/// A part of a node's credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The certificates of the certificate authority (CA).
    Authority,
    /// The certificate of the node.
    Certificate,
    /// The private key of the node.
    Key,
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Authority => "CA certificate",
            Self::Certificate => "certificate of a node",
            Self::Key => "private key",
        })
    }
}

/// The reason why credentials could not be loaded.
#[derive(Debug)]
#[non_exhaustive]
pub enum CredentialsError {
    /// A file could not be read.
    Read {
        /// The path of the file.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// The text has no PEM block of the required type.
    Pem {
        /// The part that is missing.
        part: Part,
    },
    /// A file has no PEM block of the required type.
    PemFile {
        /// The path of the file.
        path: PathBuf,
        /// The part that is missing.
        part: Part,
    },
    /// The text is damaged or contains the wrong type of data.
    Unusable {
        /// The path of the file, if the text came from one.
        path: Option<PathBuf>,
        /// The part that the text should contain.
        part: Part,
        /// The problem with the text.
        problem: Box<PemProblem>,
    },
    /// The node's certificate is missing.
    NoCertificate,
    /// The certificate does not name a node.
    Identity(IdentityError),
    /// The CA's certificate cannot be used, for this reason.
    Authority(String),
    /// Other nodes would refuse the certificate, for this reason.
    Unacceptable(String),
    /// The certificate and the key cannot be used, or do not match.
    Tls(rustls::Error),
}

impl CredentialsError {
    pub(super) fn in_pem(part: Part, problem: PemProblem) -> Self {
        match problem {
            PemProblem::Missing { labels } if labels.is_empty() => Self::Pem { part },
            problem => Self::Unusable {
                path: None,
                part,
                problem: Box::new(problem),
            },
        }
    }

    /// Adds the path of the file that contains the affected part.
    pub(super) fn in_file(self, path_of: impl FnOnce(Part) -> PathBuf) -> Self {
        match self {
            Self::Pem { part } => Self::PemFile {
                path: path_of(part),
                part,
            },
            Self::Unusable { part, problem, .. } => Self::Unusable {
                path: Some(path_of(part)),
                part,
                problem,
            },
            error => error,
        }
    }

    /// Explains why other nodes would refuse a certificate.
    pub(super) fn unacceptable(error: &rustls::Error) -> Self {
        let rustls::Error::InvalidCertificate(certificate) = error else {
            return Self::Unacceptable(error.to_string());
        };
        Self::Unacceptable(match certificate {
            CertificateError::UnknownIssuer | CertificateError::BadSignature => {
                "it must come from the same authority as theirs; certificates between the two belong in its file".to_owned()
            }
            CertificateError::ExpiredContext { time, not_after } => format!(
                "it or an intermediate certificate expired {} ago by this machine's clock; issue a new one",
                span(time.as_secs().saturating_sub(not_after.as_secs()))
            ),
            CertificateError::NotValidYetContext { time, not_before } => format!(
                "by this machine's clock it will be valid only in {}; correct the clock, or issue a new certificate",
                span(not_before.as_secs().saturating_sub(time.as_secs()))
            ),
            CertificateError::InvalidPurposeContext { required, .. } => format!(
                "a node is both a client and a server, but the certificate is not for {required}; its extended key usage needs both serverAuth and clientAuth"
            ),
            other => other.to_string(),
        })
    }
}

// Written by hand, because thiserror would return the `Box` of a `PemProblem` as the source, and
// callers could not downcast it.
impl fmt::Display for CredentialsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Read { path, source } => write!(f, "cannot read {}: {source}", path.display()),
            Self::Pem { part } => write!(f, "there is no {part} in PEM encoding"),
            Self::PemFile { path, part } => {
                write!(f, "{} has no {part} in PEM encoding", path.display())
            }
            Self::Unusable {
                path,
                part,
                problem,
            } => {
                write!(
                    f,
                    "{} no usable {part}: {problem}",
                    subject(path.as_deref())
                )
            }
            Self::NoCertificate => f.write_str("there is no certificate of the node"),
            Self::Identity(error) => error.fmt(f),
            Self::Authority(error) => write!(f, "the CA certificate cannot be used: {error}"),
            Self::Unacceptable(reason) => {
                write!(
                    f,
                    "other nodes would refuse this node's certificate: {reason}"
                )
            }
            Self::Tls(error) => f.write_str(&explain_tls(error)),
        }
    }
}

impl std::error::Error for CredentialsError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Read { source, .. } => Some(source),
            Self::Unusable { problem, .. } => Some(&**problem),
            Self::Identity(error) => Some(error),
            Self::Tls(error) => Some(error),
            Self::Pem { .. }
            | Self::PemFile { .. }
            | Self::NoCertificate
            | Self::Authority(_)
            | Self::Unacceptable(_) => None,
        }
    }
}

fn subject(file: Option<&Path>) -> String {
    file.map_or("there is".into(), |file| format!("{} has", file.display()))
}

fn explain_tls(error: &rustls::Error) -> String {
    match error {
        rustls::Error::InconsistentKeys(_) => {
            "the private key does not belong to the certificate; use the one that it was made for"
                .into()
        }
        rustls::Error::General(error) => format!(
            "the private key cannot be used ({error}); check that it was copied completely; it must be ECDSA with P-256 or P-384, Ed25519, or RSA with 2048 to 4096 bits; an ECDSA key must include its uncompressed public key, as `openssl ec -conv_form uncompressed -in FILE -out NEW` writes it"
        ),
        error => format!("the certificate or the key cannot be used: {error}"),
    }
}

/// Formats a duration in its largest whole unit.
fn span(seconds: u64) -> String {
    let (count, unit) = match seconds {
        0..60 => (seconds, "second"),
        60..3600 => (seconds / 60, "minute"),
        3600..86_400 => (seconds / 3600, "hour"),
        _ => (seconds / 86_400, "day"),
    };
    format!("{count} {unit}{}", if count == 1 { "" } else { "s" })
}
