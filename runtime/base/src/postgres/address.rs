//! `postgres://…`: where the server is, and how to speak to it.

use std::fmt::Write;
use std::path::PathBuf;
use std::time::Duration;

use percent_encoding::percent_decode_str;
use tokio_postgres::Config;
use tokio_postgres::config::{Host, TargetSessionAttrs};

/// A server that does not even take a connection is away.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// A machine that is gone says nothing. These find that out within half a minute; the defaults of operating systems take hours.
const SILENCE: Duration = Duration::from_secs(30);
const KEEPALIVE_IDLE: Duration = Duration::from_secs(15);
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);
const KEEPALIVE_RETRIES: u32 = 3;

/// What an address says.
#[derive(Clone, Debug)]
pub struct Address {
    /// For the client.
    pub config: Config,
    /// The certificates to trust, instead of those that this machine trusts.
    pub authorities: Option<PathBuf>,
    /// For messages: without a user and a password.
    pub place: String,
}

impl Address {
    /// Reads an address as PostgreSQL's own programs do.
    ///
    /// # Errors
    ///
    /// What is wrong with it. No part of a password is repeated.
    pub fn parse(url: &str) -> Result<Self, String> {
        let is_url = url.starts_with("postgres://") || url.starts_with("postgresql://");
        if !is_url {
            return Err("it has to begin with postgres://".into());
        }
        if url.matches('@').count() > 1 {
            return Err("in a user, a password or an option, @ is written as %40".into());
        }
        // A password may have a question mark.
        let host = url.find('@').unwrap_or_default();
        let (server, options) = match url[host..].find('?') {
            Some(at) => (&url[..host + at], &url[host + at + 1..]),
            None => (url, ""),
        };
        let mut authorities = None;
        let mut left = String::new();
        for option in options.split('&').filter(|option| !option.is_empty()) {
            match option.split_once('=') {
                // Certificates are always checked, with the name of the server.
                Some(("sslmode", "verify-ca" | "verify-full")) => left += "&sslmode=require",
                Some(("sslrootcert", "system")) => authorities = None,
                Some(("sslrootcert", file)) => {
                    let file = percent_decode_str(file).decode_utf8_lossy();
                    authorities = Some(PathBuf::from(&*file));
                }
                // Only a server that takes writes is of use.
                Some(("target_session_attrs", _)) => {}
                _ => write!(left, "&{option}").expect("a string has room"),
            }
        }
        let rest = match left.strip_prefix('&') {
            Some(options) => format!("{server}?{options}"),
            None => server.to_owned(),
        };
        let mut config: Config = rest.parse().map_err(|error| super::text(&error))?;
        if config.get_hosts().is_empty() && config.get_hostaddrs().is_empty() {
            return Err(
                "it names no server; for a local one, add ?host=/var/run/postgresql".into(),
            );
        }
        fill_in(&mut config, &left);
        Ok(Self {
            place: place(&config),
            config,
            authorities,
        })
    }
}

/// Settings that the address leaves open.
fn fill_in(config: &mut Config, options: &str) {
    config.target_session_attrs(TargetSessionAttrs::ReadWrite);
    if config.get_application_name().is_none() {
        config.application_name("treewarden");
    }
    if config.get_connect_timeout().is_none() {
        config.connect_timeout(CONNECT_TIMEOUT);
    }
    if config.get_tcp_user_timeout().is_none() {
        config.tcp_user_timeout(SILENCE);
    }
    if !options.contains("&keepalives") {
        config
            .keepalives_idle(KEEPALIVE_IDLE)
            .keepalives_interval(KEEPALIVE_INTERVAL)
            .keepalives_retries(KEEPALIVE_RETRIES);
    }
}

fn place(config: &Config) -> String {
    let mut hosts: Vec<String> = config.get_hosts().iter().map(host).collect();
    if hosts.is_empty() {
        hosts = config
            .get_hostaddrs()
            .iter()
            .map(|ip| ip.to_string())
            .collect();
    }
    let ports = config.get_ports();
    for (at, host) in hosts.iter_mut().enumerate() {
        if let Some(port) = ports.get(at).or(ports.first()) {
            write!(host, ":{port}").expect("a string has room");
        }
    }
    let database = config.get_dbname().or(config.get_user());
    format!(
        "postgres://{}/{}",
        hosts.join(","),
        database.unwrap_or_default()
    )
}

fn host(host: &Host) -> String {
    match host {
        Host::Tcp(name) => name.clone(),
        #[cfg(unix)]
        Host::Unix(directory) => directory.display().to_string(),
    }
}

#[cfg(test)]
mod tests {
    use tokio_postgres::config::SslMode;

    use super::*;

    #[test]
    fn an_address_of_a_managed_server_is_taken_as_it_is_handed_out() {
        let url = "postgres://app:s3cret@db.example:6432/shop?sslmode=verify-full&sslrootcert=%2Fetc%2Fca.pem&target_session_attrs=primary";
        let address = Address::parse(url).expect("a good address");
        assert_eq!(address.place, "postgres://db.example:6432/shop");
        assert_eq!(address.authorities, Some("/etc/ca.pem".into()));
        assert_eq!(address.config.get_ssl_mode(), SslMode::Require);
        assert_eq!(address.config.get_tcp_user_timeout(), Some(&SILENCE));
    }

    #[test]
    fn what_the_address_says_counts_more_than_what_is_usual() {
        let url = "postgres://a,b:1/?tcp_user_timeout=1000&connect_timeout=3&keepalives_idle=7&application_name=me";
        let config = Address::parse(url).expect("a good address").config;
        assert_eq!(config.get_tcp_user_timeout(), Some(&Duration::from_secs(1)));
        assert_eq!(config.get_connect_timeout(), Some(&Duration::from_secs(3)));
        assert_eq!(config.get_keepalives_idle(), Duration::from_secs(7));
        assert_eq!(config.get_application_name(), Some("me"));
    }

    #[test]
    fn a_wrong_address_is_explained_without_its_password() {
        for (url, hint) in [
            ("host=db password=s3cret", "postgres://"),
            ("postgres://app:s3cret@1@db/shop", "%40"),
            ("postgres://app:?s3cret@db:port/shop", "port"),
            (
                "postgres://app:s3cret@db/shop?gssencmode=disable",
                "gssencmode",
            ),
            ("postgres://app:s3cret@/shop", "?host="),
        ] {
            let error = Address::parse(url).expect_err(url);
            assert!(error.contains(hint), "{url}: {error}");
            assert!(!error.contains("s3cret"), "{error}");
        }
    }
}
