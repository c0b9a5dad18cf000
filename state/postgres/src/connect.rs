//! Opens a connection. Like libpq, it tries each server in turn, with and without TLS.

use std::error::Error as _;
use std::future::poll_fn;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::task::Context;
use std::time::Duration;

use tokio::net::lookup_host;
use tokio::time::timeout;
use tokio_postgres::config::SslMode;
use tokio_postgres::{AsyncMessage, Client, Config, Error};
use tokio_postgres_rustls::MakeRustlsConnect;
use tokio_rustls::rustls::{self, CertificateError};
use treewarden_base::random::{Random, fresh_seed};
use treewarden_base::task;

use crate::address::{CONNECT_TIMEOUT, Server};
use crate::error::has_transient_code;
use crate::socket::{Peer, Socket};
use crate::{Address, ConnectError, ConnectErrorKind, describe, passfile};

/// Receives the payload of each notification of a connection.
pub(crate) type Listener = Arc<dyn Fn(&str) + Send + Sync>;

/// Makes the next connection start with the following server, unless this attempt succeeds. The
/// caller's timeout can end an attempt, so a silent server must not stay first in that case either.
struct Turn<'a> {
    first: &'a AtomicUsize,
    index: usize,
    next: usize,
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let _ = (self.first).compare_exchange(self.index, self.next, Relaxed, Relaxed);
    }
}

impl Address {
    /// Connects to a server that accepts writes, and spawns the connection's task.
    ///
    /// It starts with the server that accepted the previous connection. Each call reads the
    /// certificate, key and password files again, so they can be rotated.
    ///
    /// The connection closes if the server stops waiting for a synchronous standby. The pending
    /// request then fails with an unknown outcome, instead of confirming an unreplicated commit.
    ///
    /// # Errors
    ///
    /// Returns an error if no server accepts the connection.
    pub async fn connect(&self) -> Result<Client, ConnectError> {
        self.connect_with(None).await
    }

    /// Like [`connect`](Self::connect). After a `LISTEN`, `listener` gets the payload of each
    /// notification.
    ///
    /// # Errors
    ///
    /// Returns an error if no server accepts the connection.
    pub(crate) async fn connect_with(
        &self,
        listener: Option<Listener>,
    ) -> Result<Client, ConnectError> {
        Ok(self.open(listener).await?.0)
    }

    /// Tries each server once, and returns the first connection with the handle that the pool's
    /// watchdog uses to observe and close it. An error lists the distinct failures of all attempts.
    pub(crate) async fn open(
        &self,
        listener: Option<Listener>,
    ) -> Result<(Client, Socket), ConnectError> {
        let tls = self.tls.connector().map_err(|text| ConnectError {
            kind: ConnectErrorKind::Certificate,
            text,
        })?;
        let mut servers: Vec<_> = self.servers.iter().enumerate().collect();
        if self.is_shuffled {
            Random::new(fresh_seed()).shuffle(&mut servers);
        } else {
            servers.rotate_left(self.first_server.load(Relaxed));
        }

        // `Other` is the greatest kind, so any failure's kind replaces it in `min` below.
        let mut kind = ConnectErrorKind::Other;
        let mut causes = Vec::new();
        for (index, server) in servers {
            // Dropping `turn` makes later connections start with `next`. That also happens if the
            // caller cancels this future, so a silent server does not stay first.
            let mut turn = Turn {
                first: &self.first_server,
                index,
                next: (index + 1) % self.servers.len(),
            };
            let mut failures = Vec::new();
            if let Some(client) = self
                .try_server(server, &tls, &listener, &mut failures)
                .await
            {
                // This server works, so the drop of `turn` must not move on to the next one.
                turn.next = index;
                self.first_server.store(index, Relaxed);
                return Ok(client);
            }
            for failure in failures {
                // The least permanent kind wins, so the error is transient if any failure is.
                kind = kind.min(failure.kind);
                let cause = match self.servers.len() {
                    1 => failure.text,
                    _ => format!("{server}: {}", failure.text),
                };
                if !causes.contains(&cause) {
                    causes.push(cause);
                }
            }
        }
        let text = causes.join("; then: ");
        Err(ConnectError { kind, text })
    }

    /// Tries each IP address of a server. As in libpq, the timeout covers the whole attempt at one
    /// address, including TLS and authentication.
    ///
    /// Returns `None` if no address accepts the connection. The cause of each failed attempt is
    /// added to `failures`.
    async fn try_server(
        &self,
        server: &Server,
        tls: &MakeRustlsConnect,
        listener: &Option<Listener>,
        failures: &mut Vec<ConnectError>,
    ) -> Option<(Client, Socket)> {
        let limit = self.connect_timeout();
        let transient = |cause: &dyn std::fmt::Display| ConnectError {
            kind: ConnectErrorKind::Transient,
            text: format!("error connecting to server: {cause}"),
        };
        let silence = || {
            transient(&format_args!(
                "no response within {limit:?} (connect_timeout)"
            ))
        };

        // `None` stands for a Unix socket. A host name is resolved here, so that each of its
        // addresses gets a separate timeout.
        let mut ips = vec![server.ip];
        if server.ip.is_none() && !server.is_socket() {
            ips.clear();
            match timeout(limit, lookup_host((&*server.host, server.port))).await {
                Ok(Ok(found)) => ips.extend(found.map(|address| Some(address.ip()))),
                Ok(Err(error)) => failures.push(transient(&error)),
                Err(_) => failures.push(silence()),
            }
        }

        for ip in ips {
            // Like libpq, this never uses TLS on a Unix socket, whatever `sslmode` is.
            let modes = ip.map_or(&[SslMode::Disable][..], |ip| self.tls.attempts(ip));
            let mut config = self.config_for(server);
            let peer = match ip {
                Some(ip) => {
                    config.hostaddr(ip);
                    Peer::Tcp((ip, server.port).into())
                }
                None => Peer::Unix(format!("{}/.s.PGSQL.{}", server.host, server.port)),
            };
            let attempt = async {
                for &mode in modes {
                    let opening = open(config.ssl_mode(mode), peer.clone(), tls, listener.clone());
                    let error = match opening.await {
                        Ok(client) => return Some(client),
                        Err(error) => error,
                    };
                    failures.push(self.explain(&error));
                    if !may_depend_on_tls(&error) {
                        break;
                    }
                }
                None
            };
            match timeout(limit, attempt).await {
                Ok(Some(client)) => return Some(client),
                Ok(None) => {}
                Err(_) => failures.push(silence()),
            }
        }
        None
    }

    pub(crate) fn connect_timeout(&self) -> Duration {
        let configured = self.config.get_connect_timeout();
        configured.copied().unwrap_or(CONNECT_TIMEOUT)
    }

    fn config_for(&self, server: &Server) -> Config {
        let mut config = self.config.clone();
        config.host(&server.host).port(server.port);
        if config.get_connect_timeout().is_none() {
            config.connect_timeout(self.default_connect_timeout);
        }
        if config.get_password().is_none()
            && let Some(file) = &self.passfile
            && let Some(password) = passfile::password(file, server, &config)
        {
            config.password(password);
        }
        config
    }

    /// Classifies the error of a connection attempt, and appends a remedy to its text if one is
    /// known.
    fn explain(&self, error: &Error) -> ConnectError {
        use ConnectErrorKind::{Certificate, Denied, Other, Transient};
        let text = describe(error);
        let code = error.code().map(|code| code.code());

        let (kind, remedy) = match (code, tls_error(error)) {
            (_, Some(rustls::Error::InvalidCertificate(error))) => {
                (Certificate, self.certificate_remedy(error))
            }
            (_, Some(rustls::Error::AlertReceived(_))) => (
                Certificate,
                "check that the server trusts the client certificate (sslcert)".into(),
            ),

            // The server has rejected the connection with an SQLSTATE code.
            (Some("28P01"), _) => (Denied, "check the user and the password".into()),
            (Some("28000"), _) => (
                Denied,
                "check the user and the password, and that pg_hba.conf allows this sslmode and \
                 client certificate (sslcert)"
                    .into(),
            ),
            (Some("3D000"), _) => (
                Denied,
                "create the database, or name another one in the address".into(),
            ),
            (Some("42501"), _) => (Denied, "grant the role CONNECT on the database".into()),
            (Some("53300"), _) => (
                Transient,
                "raise max_connections or use a connection pooler; the stores of a process need \
                 up to Postgres::max_connections"
                    .into(),
            ),

            // tokio-postgres raises these errors itself, and gives them no code.
            (None, _) if text.contains("does not support TLS") => (
                Denied,
                "turn on TLS in the server, or on a private network add sslmode=disable to the \
                 address"
                    .into(),
            ),
            (None, _) if text.contains("password missing") => (
                Denied,
                "set a password in the address, in PGPASSWORD or in the password file".into(),
            ),
            (None, _) if text.contains("does not allow writes") => (
                Transient,
                "the server is a standby or has default_transaction_read_only set, so name the \
                 primary in the address, or all servers, or reset that setting"
                    .into(),
            ),

            _ if has_transient_code(error) => (Transient, String::new()),
            _ => (Other, String::new()),
        };

        let text = if remedy.is_empty() {
            text
        } else {
            format!("{text}; {remedy}")
        };
        ConnectError { kind, text }
    }

    fn certificate_remedy(&self, error: &CertificateError) -> String {
        let remedy = match error {
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                "connect with a host name that the certificate contains, and use hostaddr if that \
                 name does not resolve"
            }
            CertificateError::Expired
            | CertificateError::ExpiredContext { .. }
            | CertificateError::NotValidYet
            | CertificateError::NotValidYetContext { .. } => {
                "renew the server's certificate, or correct this machine's clock"
            }
            _ => {
                "set sslrootcert=FILE or PGSSLROOTCERT to a file with the certificates of the \
                 server's root and intermediate CAs, or with its self-signed certificate"
            }
        };
        if self.tls.is_stricter_than_libpq() {
            format!(
                "{remedy}. Unlike psql, Treewarden verifies the certificate and the host name with \
                 this sslmode; to skip the checks that psql skips, add uselibpqcompat=true to the \
                 address"
            )
        } else {
            remedy.into()
        }
    }
}

/// Makes one connection attempt, and spawns the task that drives the connection. `config` selects
/// the server; `peer` only records it in the returned [`Socket`].
async fn open(
    config: &Config,
    peer: Peer,
    tls: &MakeRustlsConnect,
    listener: Option<Listener>,
) -> Result<(Client, Socket), Error> {
    let (client, mut connection) = config.connect(tls.clone()).await?;
    // The connection is polled whenever bytes move. The pool's watchdog uses the number of polls to
    // distinguish a slow transfer from a silent connection.
    let activity = Arc::<AtomicU64>::default();
    let polls = activity.clone();
    let mut poll = move |cx: &mut Context<'_>| {
        polls.fetch_add(1, Relaxed);
        connection.poll_message(cx)
    };

    // Pending requests fail when this task ends, so their callers report the error.
    let task = task::spawn(async move {
        while let Some(message) = poll_fn(&mut poll).await {
            match message {
                // Only this warning distinguishes the commit from a replicated one. Its text
                // depends on the server's language.
                Ok(AsyncMessage::Notice(notice))
                    if notice.routine() == Some("SyncRepWaitForLSN") =>
                {
                    // Returning closes the connection, so the caller gets an error for the commit.
                    return tracing::warn!(
                        "PostgreSQL has stopped waiting for synchronous replication; the commit \
                         is not confirmed until a retry has been replicated"
                    );
                }
                Ok(AsyncMessage::Notification(notification)) => {
                    if let Some(listener) = &listener {
                        listener(notification.payload());
                    }
                }
                Ok(_) => {}
                Err(error) => {
                    return tracing::debug!(%error, "a connection to PostgreSQL was closed");
                }
            }
        }
    });

    let socket = Socket {
        peer,
        task: task.abort_handle(),
        activity,
        unfinished: AtomicUsize::new(0),
    };
    Ok((client, socket))
}

/// Returns whether the same server could accept the connection with the opposite TLS choice.
fn may_depend_on_tls(error: &Error) -> bool {
    let is_rejected = error
        .code()
        .is_some_and(|state| state.code().starts_with("28"));
    // PgBouncer reports "SSL required" as a protocol violation.
    let is_violation = error.code().is_some_and(|state| state.code() == "08P01");
    is_rejected || is_violation || tls_error(error).is_some()
}

fn tls_error(error: &Error) -> Option<&rustls::Error> {
    let io = error.source()?.downcast_ref::<io::Error>()?;
    io.get_ref()?.downcast_ref()
}
