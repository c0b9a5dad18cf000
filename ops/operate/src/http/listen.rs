//! The configuration of the server.

#[cfg(feature = "tls")]
use std::path::PathBuf;
use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
};

use treewarden_base::secret;
use treewarden_runtime::Setup;

use super::wire::Acceptor;
use crate::actions::{Access, TOKEN_MIN, Token};
use crate::keys;

/// The variable with the token, for both a service and the `treewarden` command.
pub(crate) const TOKEN_VARIABLE: &str = "TREEWARDEN_TOKEN";

/// The addresses and access rules of the server.
///
/// Create it from the address for probes and metrics. By default, the dashboard listens on
/// `127.0.0.1` at the next port. Its API always needs a [token](Self::token).
///
/// ```
/// use std::net::SocketAddr;
/// use treewarden_operate::Listen;
///
/// let probes: SocketAddr = "0.0.0.0:9464".parse().unwrap();
/// let listen = Listen::from(probes).page("127.0.0.1:8080".parse().unwrap());
/// # let _ = listen;
/// ```
#[derive(Clone, Debug)]
pub struct Listen {
    pub(super) probes: SocketAddr,
    pub(super) page: Option<SocketAddr>,
    pub(super) hosts: Vec<String>,
    token: Option<Token>,
    requires_token: bool,
    is_read_only: bool,
    /// The files with the dashboard's certificate and key.
    #[cfg(feature = "tls")]
    tls: Option<(PathBuf, PathBuf)>,
}

impl From<SocketAddr> for Listen {
    fn from(probes: SocketAddr) -> Self {
        // The operating system chooses both ports or neither.
        let port = match probes.port() {
            0 => 0,
            port => port.checked_add(1).unwrap_or(port - 1),
        };
        Self {
            probes,
            page: Some((Ipv4Addr::LOCALHOST, port).into()),
            hosts: Vec::new(),
            token: None,
            requires_token: false,
            is_read_only: false,
            #[cfg(feature = "tls")]
            tls: None,
        }
    }
}

impl Listen {
    /// Sets the address of the dashboard.
    ///
    /// On a network address, it needs TLS to protect its token. Otherwise keep it on loopback, and
    /// use `ssh -L` or `kubectl port-forward`.
    pub fn page(mut self, addr: SocketAddr) -> Self {
        self.page = Some(addr);
        self
    }

    /// Disables the dashboard and its API.
    pub fn no_page(mut self) -> Self {
        self.page = None;
        self
    }

    /// Allows requests for the dashboard under this host name, such as `ops.example.com`.
    ///
    /// Give the name without a port. `localhost`, `127.0.0.1` and `[::1]` are always allowed, and
    /// requests for any other name are rejected.
    pub fn host(mut self, name: impl Into<String>) -> Self {
        self.hosts.push(name.into().trim().to_ascii_lowercase());
        self
    }

    /// Sets the bearer token that each request to the dashboard's API needs. Probes and `/metrics`
    /// stay open.
    ///
    /// The token must have at least 16 printable ASCII characters. Surrounding whitespace and a byte
    /// order mark are ignored.
    ///
    /// The default is the token in `TREEWARDEN_TOKEN`, or in the file that `TREEWARDEN_TOKEN_FILE`
    /// names. Without those, the server writes a random token to a private file, in which the
    /// `treewarden` command of the same user finds it. If that fails, it logs the cause and serves
    /// no dashboard.
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.token = Some(Token::new(&token.into()));
        self
    }

    /// Makes a missing [token](Self::token) an error, instead of generating one.
    pub fn require_token(mut self) -> Self {
        self.requires_token = true;
        self
    }

    /// Serves the dashboard over TLS, with the certificate and key in these PEM files.
    ///
    /// Clients with the [token](Self::token) can then run actions from other machines. The
    /// certificate must be valid for one of the [hosts](Self::host). After a change of the files,
    /// the server reloads them at its next connection.
    ///
    /// ```no_run
    /// # use std::net::SocketAddr;
    /// # use treewarden_operate::Listen;
    /// # let probes: SocketAddr = "0.0.0.0:9464".parse().unwrap();
    /// let listen = Listen::from(probes)
    ///     .page("0.0.0.0:9465".parse().unwrap())
    ///     .host("ops.example.com")
    ///     .tls("certs/ops.pem", "certs/ops-key.pem")
    ///     .token(std::env::var("OPS_TOKEN").unwrap());
    /// # let _ = listen;
    /// ```
    #[cfg(feature = "tls")]
    pub fn tls(mut self, certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        self.tls = Some((certificate.into(), key.into()));
        self
    }

    /// Disables actions, so that the dashboard cannot restart, stop or change anything.
    pub fn read_only(mut self) -> Self {
        self.is_read_only = true;
        self
    }

    /// Validates the token and the TLS files, without binding a port.
    ///
    /// # Errors
    ///
    /// Returns the error with which [`serve`](fn@crate::serve) would reject this configuration.
    pub fn check(&self) -> io::Result<()> {
        self.acceptor()?;
        self.given_token().map(drop)
    }

    #[cfg(feature = "tls")]
    pub(super) fn acceptor(&self) -> io::Result<Option<Acceptor>> {
        let acceptor = self.tls.clone().map(|files| Acceptor::new(files.into()));
        acceptor.transpose().map_err(invalid)
    }

    #[cfg(not(feature = "tls"))]
    pub(super) fn acceptor(&self) -> io::Result<Option<Acceptor>> {
        Ok(None)
    }

    fn is_local(&self) -> bool {
        let is_local = |addr: SocketAddr| addr.ip().to_canonical().is_loopback();
        self.page.is_some_and(is_local)
    }

    /// Returns the rule for actions.
    pub(super) fn access(&self, is_tls: bool) -> Access {
        if self.is_read_only {
            Access::ReadOnly
        } else if self.is_local() {
            Access::Local
        } else if is_tls {
            Access::Remote
        } else {
            Access::Open
        }
    }

    /// Returns the token that the program or its environment has set, if there is one.
    pub(super) fn given_token(&self) -> io::Result<Option<Token>> {
        let (token, source) = match &self.token {
            Some(token) => (Some(token.clone()), "`Listen::token`"),
            None => {
                let text = secret::read(TOKEN_VARIABLE, |name| std::env::var_os(name));
                let text = text.map_err(invalid)?.filter(|text| !text.is_empty());
                (text.map(|text| Token::new(&text)), TOKEN_VARIABLE)
            }
        };

        match token {
            None if self.requires_token => Err(invalid(format!(
                "`Listen::require_token` needs a token; set one with `Listen::token` or {TOKEN_VARIABLE}"
            ))),
            Some(token) if token.is_short() || !token.fits_in_header() => Err(invalid(format!(
                "the token of {source} must have at least {TOKEN_MIN} characters, all of them printable ASCII"
            ))),
            token => Ok(token),
        }
    }

    /// Describes the dashboard to the audit.
    pub(super) fn setup(&self, is_tls: bool) -> Option<Setup> {
        let setup = Setup::new(keys::dashboard::KIND, "dashboard")
            .with(keys::dashboard::ADDRESS, self.page?.to_string())
            .with(keys::dashboard::PUBLIC, !self.is_local() && !is_tls);
        Some(setup)
    }
}

fn invalid(message: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, message.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dashboard_is_public_off_loopback_unless_it_has_tls() {
        let local = || Listen::from(SocketAddr::from(([0, 0, 0, 0], 9464)));
        let remote = || local().page(([0, 0, 0, 0], 9465).into());
        let is_public = |listen: Listen, is_tls| {
            let setup = listen.setup(is_tls);
            setup.map(|setup| setup.is(keys::dashboard::PUBLIC))
        };
        assert_eq!(is_public(local(), false), Some(false));
        assert_eq!(is_public(remote(), false), Some(true));
        assert_eq!(is_public(remote(), true), Some(false));
        assert_eq!(is_public(remote().no_page(), false), None);
    }
}
