//! Opens a connection. Like libpq, it tries each server in turn, with and without TLS.

use std::error::Error as _;
use std::io;

use tokio_postgres::config::SslMode;
use tokio_postgres::{Client, Config, Error};
use tokio_postgres_rustls::MakeRustlsConnect;
use tokio_rustls::rustls::{self, CertificateError};
use treewarden_base::random::{Random, fresh_seed};

use crate::address::Server;
use crate::{Address, ConnectError, ConnectErrorKind, describe, is_transient, passfile};

impl Address {
    /// Connects to the first server that accepts writes, and spawns the connection's task.
    ///
    /// Each call reads the certificate, key and password files again, so they can be rotated.
    ///
    /// # Errors
    ///
    /// Returns an error if no server accepts the connection.
    pub async fn connect(&self) -> Result<Client, ConnectError> {
        let tls = self.tls.connector().map_err(|text| ConnectError {
            kind: ConnectErrorKind::Certificate,
            text,
        })?;
        let mut servers: Vec<_> = self.servers.iter().collect();
        if self.is_shuffled {
            Random::new(fresh_seed()).shuffle(&mut servers);
        }
        let (mut kind, mut causes) = (ConnectErrorKind::Other, Vec::new());
        for server in servers {
            let mut config = self.config_for(server);
            let modes = match server.is_socket() {
                true => &[SslMode::Disable],
                false => self.tls.attempts(),
            };
            for &mode in modes {
                let error = match open(config.ssl_mode(mode), &tls).await {
                    Ok(client) => return Ok(client),
                    Err(error) => error,
                };
                let failure = self.explain(&error);
                kind = kind.min(failure.kind);
                let cause = match self.servers.len() {
                    1 => failure.text,
                    _ => format!("{server}: {}", failure.text),
                };
                if !causes.contains(&cause) {
                    causes.push(cause);
                }
                if !may_depend_on_tls(&error) {
                    break;
                }
            }
        }
        let text = causes.join("; then: ");
        Err(ConnectError { kind, text })
    }

    fn config_for(&self, server: &Server) -> Config {
        let mut config = self.config.clone();
        config.host(&server.host).port(server.port);
        if let Some(ip) = server.ip {
            config.hostaddr(ip);
        }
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
            (None, _) if text.contains("password missing") => (
                Denied,
                "set a password in the address, in PGPASSWORD or in the password file".into(),
            ),
            (None, _) if text.contains("does not allow writes") => (
                Transient,
                "the server is a standby, so name the primary in the address, or all servers"
                    .into(),
            ),
            _ if is_transient(error) => (Transient, String::new()),
            _ => (Other, String::new()),
        };
        let text = match remedy.is_empty() {
            true => text,
            false => format!("{text}; {remedy}"),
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
        match self.tls.is_stricter_than_libpq() {
            true => format!(
                "{remedy}. Unlike psql, Treewarden verifies the certificate and the host name with \
                 this sslmode; to skip the checks that psql skips, add uselibpqcompat=true to the \
                 address"
            ),
            false => remedy.into(),
        }
    }
}

async fn open(config: &Config, tls: &MakeRustlsConnect) -> Result<Client, Error> {
    let (client, connection) = config.connect(tls.clone()).await?;
    tokio::spawn(async move {
        // Pending requests fail too, so their callers report the error.
        if let Err(error) = connection.await {
            tracing::debug!(%error, "a connection to PostgreSQL was closed");
        }
    });
    Ok(client)
}

/// Returns whether the same server could accept the connection with the opposite TLS choice.
fn may_depend_on_tls(error: &Error) -> bool {
    let is_rejected = error.code().is_some_and(|it| it.code().starts_with("28"));
    // PgBouncer reports "SSL required" as a protocol violation.
    let is_violation = error.code().is_some_and(|it| it.code() == "08P01");
    is_rejected || is_violation || tls_error(error).is_some()
}

fn tls_error(error: &Error) -> Option<&rustls::Error> {
    let io = error.source()?.downcast_ref::<io::Error>()?;
    io.get_ref()?.downcast_ref()
}
