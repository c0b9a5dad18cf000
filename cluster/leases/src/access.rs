//! A server's addresses, and the credentials for it.

use std::fmt;
use std::path::PathBuf;

use tokio_rustls::rustls::ClientConfig;
use treewarden_base::text;
use treewarden_base::tls::Identity;

#[cfg(any(feature = "consul", feature = "kubernetes"))]
use crate::settings::SettingError;

/// The addresses and credentials of an etcd, Consul, Kubernetes or ZooKeeper server.
///
/// Certificate files are read for each new connection and token files for each request, so you can
/// rotate them at any time. Proxy environment variables are ignored. Passwords and tokens never
/// appear in errors, logs or `Debug` output.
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

#[derive(Clone)]
pub(crate) enum Secret {
    None,
    #[cfg_attr(
        not(any(feature = "etcd", feature = "zookeeper")),
        expect(dead_code, reason = "the other providers reject passwords")
    )]
    Password {
        user: String,
        password: String,
    },
    Token(String),
    TokenFile(PathBuf),
}

impl Access {
    /// Creates the configuration from a comma-separated list of the server's members.
    ///
    /// If a member does not respond, the provider tries the next one. For etcd, Consul and
    /// Kubernetes, each address is a URL. For ZooKeeper, each is `host:port`, and the list can end
    /// with a chroot path, as in `zk-0:2181,zk-1:2181/shop`.
    #[must_use]
    pub fn at(places: impl Into<String>) -> Self {
        Self {
            places: trim(&places.into()).to_owned(),
            authorities: None,
            identity: None,
            secret: Secret::None,
        }
    }

    /// Trusts the CA certificates in a PEM file instead of the system's trust store.
    #[must_use]
    pub fn authorities(mut self, file: impl Into<PathBuf>) -> Self {
        self.authorities = Some(file.into());
        self
    }

    /// Sets the PEM files of a client certificate and its private key.
    #[must_use]
    pub fn certificate(mut self, certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        self.identity = Some((certificate.into(), key.into()));
        self
    }

    /// Authenticates to etcd or ZooKeeper with a user name and a password, exactly as given.
    #[must_use]
    pub fn password(mut self, user: impl Into<String>, password: impl Into<String>) -> Self {
        let user = user.into();
        let password = password.into();
        self.secret = Secret::Password { user, password };
        self
    }

    /// Authenticates to etcd, Consul or Kubernetes with a token.
    ///
    /// Surrounding whitespace and a byte order mark are ignored.
    #[must_use]
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.secret = Secret::Token(trim(&token.into()).to_owned());
        self
    }

    /// Like [`token`](Self::token), but reads the token from a file for each request.
    #[must_use]
    pub fn token_file(mut self, file: impl Into<PathBuf>) -> Self {
        self.secret = Secret::TokenFile(file.into());
        self
    }

    /// Returns the addresses. They cannot contain credentials, so messages may quote them.
    pub(crate) fn checked_places(&self) -> Result<&str, String> {
        match self.places.chars().find(|c| "@?#".contains(*c)) {
            Some(found) => Err(format!(
                "an address cannot contain {found:?}; it has no query, and credentials are set \
                 with Access::password or Access::token"
            )),
            None => Ok(&self.places),
        }
    }

    pub(crate) fn has_tls_files(&self) -> bool {
        self.authorities.is_some() || self.has_certificate()
    }

    pub(crate) fn has_certificate(&self) -> bool {
        self.identity.is_some()
    }

    /// Reads the certificate files, and returns a TLS configuration that uses them.
    pub(crate) fn tls(&self) -> Result<ClientConfig, String> {
        let identity = self.identity.as_ref();
        let identity = identity.map(|(certificate, key)| Identity { certificate, key });
        let config = treewarden_base::tls::client(self.authorities.as_deref(), identity);
        config.map_err(|operation| format!("failed to {operation}"))
    }
}

impl Secret {
    /// Rejects a password for a server that supports only tokens and certificates.
    #[cfg(any(feature = "consul", feature = "kubernetes"))]
    pub(crate) fn check_no_password(&self, server: &str) -> Result<(), SettingError> {
        match self {
            Self::Password { user, .. } => Err(SettingError::new(format!(
                "{server} does not support passwords; give a token instead of the password of \
                 {user:?}"
            ))),
            _ => Ok(()),
        }
    }

    /// Returns the current token, if there is one.
    pub(crate) fn current_token(&self) -> Result<Option<String>, String> {
        let token = match self {
            Self::None | Self::Password { .. } => return Ok(None),
            Self::Token(token) => token.clone(),
            Self::TokenFile(file) => match text::read(file).as_deref().map(trim) {
                Ok("") => return Err(format!("failed to read {self:?}: the file is empty")),
                Ok(token) => token.to_owned(),
                Err(error) => return Err(format!("failed to read {self:?}: {error}")),
            },
        };
        if token.contains(char::is_control) {
            Err(format!(
                "{self:?} contains a line break or a control character"
            ))
        } else {
            Ok(Some(token))
        }
    }
}

/// Removes what editors add around a value: whitespace, line endings and a byte order mark.
fn trim(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || c == '\u{feff}')
}

impl fmt::Debug for Access {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Access")
            .field(
                "at",
                &self.checked_places().unwrap_or("<invalid, redacted>"),
            )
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
            Self::Token(_) => f.write_str("the token"),
            Self::TokenFile(file) => write!(f, "the token in {}", file.display()),
        }
    }
}
