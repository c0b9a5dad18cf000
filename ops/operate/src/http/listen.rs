//! The configuration of the server.

#[cfg(feature = "tls")]
use std::path::PathBuf;
use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
};

use treewarden_runtime::Setup;

use super::wire::Acceptor;
use crate::actions::{Access, TOKEN_MIN, Token};
use crate::keys;

/// The addresses and access rules of the server.
///
/// Create it from the address for probes and metrics. By default, the dashboard listens on
/// `127.0.0.1` at the next port.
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
    /// The dashboard shows actor names and error messages. Keep it on loopback and use `ssh -L` or
    /// `kubectl port-forward`, or protect it with [`require_token`](Self::require_token).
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

    /// Sets the bearer token that authorizes actions through a local proxy, over TLS.
    ///
    /// The token must have at least 16 characters. Surrounding whitespace and a byte order mark are
    /// ignored. Without a token, only clients that connect directly to loopback can run actions.
    ///
    /// The proxy must send `X-Forwarded-Proto` and `X-Forwarded-For`, as most proxies do.
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.token = Some(Token::new(&token.into()));
        self
    }

    /// Requires the [token](Self::token) for every request to the dashboard's API, including reads
    /// and requests from loopback.
    ///
    /// The dashboard prompts for the token, and the CLI reads it from `TREEWARDEN_TOKEN`. Probes
    /// and `/metrics` stay open. Without TLS, the token is sent unencrypted.
    pub fn require_token(mut self) -> Self {
        self.requires_token = true;
        self
    }

    /// Serves the dashboard over TLS, with the certificate and key in these PEM files.
    ///
    /// Clients with the [token](Self::token) can then run actions from other machines. The
    /// certificate must be valid for one of the [hosts](Self::host). The files are read once.
    ///
    /// ```no_run
    /// # use std::net::SocketAddr;
    /// # use treewarden_operate::Listen;
    /// # let probes: SocketAddr = "0.0.0.0:9464".parse().unwrap();
    /// let listen = Listen::from(probes)
    ///     .page("0.0.0.0:9465".parse().unwrap())
    ///     .host("ops.example.com")
    ///     .tls("certs/ops.pem", "certs/ops-key.pem")
    ///     .token(std::env::var("OPS_TOKEN").unwrap())
    ///     .require_token();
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
        self.access(self.acceptor()?.is_some())?;
        self.required_token().map(drop)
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
    pub(super) fn access(&self, is_tls: bool) -> io::Result<Access> {
        if self.token.as_ref().is_some_and(Token::is_short) {
            return Err(invalid(format!(
                "the token of `Listen::token` must have at least {TOKEN_MIN} characters"
            )));
        }
        Ok(match &self.token {
            _ if self.is_read_only => Access::ReadOnly,
            token if self.is_local() => Access::Local(token.clone()),
            Some(token) if is_tls => Access::Remote(token.clone()),
            _ => Access::Open,
        })
    }

    /// Returns the token that every API request must have, if there is one.
    pub(super) fn required_token(&self) -> io::Result<Option<Token>> {
        match &self.token {
            _ if !self.requires_token => Ok(None),
            Some(token) if token.fits_in_header() => Ok(Some(token.clone())),
            Some(_) => Err(invalid(
                "the token of `Listen::token` must be printable ASCII",
            )),
            None => Err(invalid(
                "`Listen::require_token` needs a token; set one with `Listen::token`",
            )),
        }
    }

    /// Describes the dashboard to the audit.
    pub(super) fn setup(&self) -> Option<Setup> {
        let setup = Setup::new(keys::dashboard::KIND, "dashboard")
            .with(keys::dashboard::ADDRESS, self.page?.to_string())
            .with(
                keys::dashboard::PUBLIC,
                !self.is_local() && !self.requires_token,
            );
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
    fn dashboard_is_public_off_loopback_unless_reads_need_the_token() {
        let local = || Listen::from(SocketAddr::from(([0, 0, 0, 0], 9464)));
        let remote = || local().page(([0, 0, 0, 0], 9465).into());
        let is_public = |listen: Listen| {
            listen
                .setup()
                .map(|setup| setup.is(keys::dashboard::PUBLIC))
        };
        assert_eq!(is_public(local()), Some(false));
        assert_eq!(is_public(remote()), Some(true));
        assert_eq!(is_public(remote().token("t")), Some(true));
        assert_eq!(is_public(remote().token("t").require_token()), Some(false));
        assert_eq!(is_public(remote().no_page()), None);
    }
}
