//! Where a server is, and who asks.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

use tokio_rustls::rustls::ClientConfig;
use treewarden_base::text;
use treewarden_base::tls::Identity;

#[cfg(any(feature = "consul", feature = "kubernetes"))]
use crate::settings::SettingError;

/// Where a server is, and who asks: for etcd, Consul, Kubernetes and ZooKeeper.
///
/// Files are read again for each new connection, and a token for each request, so certificates and tokens may be replaced at any time. Proxies that the
/// environment names are not used.
///
/// ```
/// use treewarden_leases::Access;
///
/// let access = Access::at("https://etcd-0:2379,https://etcd-1:2379,https://etcd-2:2379")
///     .authorities("/etc/etcd/ca.pem")
///     .password("billing", "s3cret");
/// assert!(!format!("{access:?}").contains("s3cret"));
/// ```
#[derive(Clone)]
pub struct Access {
    pub(crate) places: String,
    authorities: Option<PathBuf>,
    identity: Option<(PathBuf, PathBuf)>,
    pub(crate) secret: Secret,
}

/// What only somebody who may ask knows.
#[derive(Clone)]
pub(crate) enum Secret {
    None,
    // Others refuse it.
    #[cfg_attr(
        not(any(feature = "etcd", feature = "zookeeper")),
        expect(dead_code, reason = "only some servers know passwords")
    )]
    Password {
        user: String,
        password: String,
    },
    Token(String),
    TokenFile(PathBuf),
}

impl Access {
    /// The addresses of the server's members, with commas between them. If one doesn't answer, the next is asked.
    ///
    /// For etcd, Consul and Kubernetes each is an URL; for ZooKeeper a host and a port.
    #[must_use]
    pub fn at(places: impl Into<String>) -> Self {
        Self {
            places: places.into(),
            authorities: None,
            identity: None,
            secret: Secret::None,
        }
    }

    /// A file with the certificates to trust, in PEM, instead of those that this machine trusts.
    #[must_use]
    pub fn authorities(mut self, file: impl Into<PathBuf>) -> Self {
        self.authorities = Some(file.into());
        self
    }

    /// Files with a certificate and its private key, in PEM, to show to the server.
    #[must_use]
    pub fn certificate(mut self, certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        self.identity = Some((certificate.into(), key.into()));
        self
    }

    /// A user, and the password.
    #[must_use]
    pub fn password(mut self, user: impl Into<String>, password: impl Into<String>) -> Self {
        let (user, password) = (user.into(), password.into());
        self.secret = Secret::Password { user, password };
        self
    }

    /// A token.
    #[must_use]
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.secret = Secret::Token(token.into());
        self
    }

    /// A file with a token.
    #[must_use]
    pub fn token_file(mut self, file: impl Into<PathBuf>) -> Self {
        self.secret = Secret::TokenFile(file.into());
        self
    }

    /// Whether a file for TLS is named.
    pub(crate) fn has_tls_files(&self) -> bool {
        self.authorities.is_some() || self.identity.is_some()
    }

    /// Settings for a connection with TLS.
    pub(crate) fn tls(&self) -> Result<ClientConfig, String> {
        let identity = self
            .identity
            .as_ref()
            .map(|(certificate, key)| Identity { certificate, key });
        treewarden_base::tls::client(self.authorities.as_deref(), identity)
    }
}

impl Secret {
    /// For servers that know only tokens and certificates.
    #[cfg(any(feature = "consul", feature = "kubernetes"))]
    pub(crate) fn check_no_password(&self, server: &str) -> Result<(), SettingError> {
        match self {
            Self::Password { user, .. } => Err(SettingError::new(format!(
                "{server} knows no passwords: give a token instead of the password of {user:?}"
            ))),
            _ => Ok(()),
        }
    }

    /// The token as it is now, if there is one.
    pub(crate) fn current_token(&self) -> Result<Option<String>, String> {
        match self {
            Self::None | Self::Password { .. } => Ok(None),
            Self::Token(token) => Ok(Some(token.clone())),
            Self::TokenFile(file) => read_token(file)
                .map(Some)
                .map_err(|error| format!("read the token in {}: {error}", file.display())),
        }
    }
}

fn read_token(file: &Path) -> io::Result<String> {
    let text = text::read(file)?;
    match text.trim() {
        "" => Err(io::Error::other("the file is empty")),
        token => Ok(token.to_owned()),
    }
}

impl fmt::Debug for Access {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // An address should have no password, and yet somebody may have written one.
        let places = self
            .places
            .split(',')
            .map(|place| match place.rsplit_once('@') {
                Some((_, place)) => place,
                None => place,
            });
        f.debug_struct("Access")
            .field("at", &places.collect::<Vec<_>>())
            .field("authorities", &self.authorities)
            .field("certificate", &self.identity.as_ref().map(|(file, _)| file))
            .field("secret", &self.secret)
            .finish()
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => f.write_str("none"),
            Self::Password { user, .. } => write!(f, "the password of {user:?}"),
            Self::Token(_) => f.write_str("a token"),
            Self::TokenFile(file) => write!(f, "the token in {}", file.display()),
        }
    }
}
