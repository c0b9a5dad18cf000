//! Validates connection parameters, and derives the configuration for each server from them.

use std::fmt::{self, Write};
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use tokio_postgres::Config;
use tokio_postgres::config::TargetSessionAttrs;
use treewarden_base::secret;

use crate::parameters::{Environment, Parameters};
use crate::tls::Tls;
use crate::{AddressError, describe};

const PORT: u16 = 5432;
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// With the keepalives below, this detects a dead peer in 30 seconds instead of hours.
const TCP_USER_TIMEOUT: Duration = Duration::from_secs(30);
const KEEPALIVE_IDLE: Duration = Duration::from_secs(15);
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);
const KEEPALIVE_RETRIES: u32 = 3;

const KEEPALIVE_PARAMETERS: [&str; 4] = [
    "keepalives",
    "keepalives_idle",
    "keepalives_interval",
    "keepalives_retries",
];
/// The other parameters that `tokio_postgres` interprets.
const CLIENT_PARAMETERS: [&str; 8] = [
    "application_name",
    "channel_binding",
    "connect_timeout",
    "dbname",
    "options",
    "sslnegotiation",
    "tcp_user_timeout",
    "user",
];

/// One or more PostgreSQL servers, with the credentials and TLS options for them.
#[derive(Clone)]
pub struct Address {
    /// The configuration that all servers share.
    pub(crate) config: Config,
    pub(crate) servers: Vec<Server>,
    /// The index of the server that is tried first. Clones share it.
    pub(crate) first_server: Arc<AtomicUsize>,
    pub(crate) is_shuffled: bool,
    pub(crate) tls: Tls,
    pub(crate) passfile: Option<PathBuf>,
    pub(crate) default_connect_timeout: Duration,
    allows_fsync_off: bool,
    place: String,
}

#[derive(Clone, Debug)]
pub(crate) struct Server {
    /// A host name, an IP address, or the directory of a Unix socket.
    pub(crate) host: String,
    /// The address to connect to instead of resolving `host`.
    pub(crate) ip: Option<IpAddr>,
    pub(crate) port: u16,
}

impl Address {
    /// Parses a `postgres://` URL, and takes omitted parameters from libpq's environment variables.
    ///
    /// # Errors
    ///
    /// Returns an error if a parameter is invalid or not supported.
    pub fn parse(url: &str) -> Result<Self, AddressError> {
        let home = std::env::home_dir();
        Self::parse_in(url, &|name| std::env::var(name).ok(), home)
    }

    /// Returns whether the URL declares that the server's commits are durable without `fsync`.
    #[must_use]
    pub(crate) fn allows_fsync_off(&self) -> bool {
        self.allows_fsync_off
    }

    /// Like [`parse`](Self::parse), with these environment variables and this home directory.
    #[doc(hidden)]
    pub fn parse_in(
        url: &str,
        environment: Environment<'_>,
        home: Option<PathBuf>,
    ) -> Result<Self, AddressError> {
        let mut parameters = Parameters::parse(url)?;
        if parameters.password.is_none() {
            let password = secret::read("PGPASSWORD", |name| environment(name).map(Into::into));
            let password = password.map_err(AddressError::new)?;
            parameters.password = password.filter(|it| !it.is_empty()).map(String::into_bytes);
        }

        parameters.add_defaults(environment);
        let address = Self::new(&parameters, environment, home);
        address.map_err(|error| error.with_variables(&parameters.variables))
    }

    /// Validates `parameters`, which already include the defaults from the environment.
    /// `environment` and `home` only locate libpq's default files.
    fn new(
        parameters: &Parameters,
        environment: Environment<'_>,
        home: Option<PathBuf>,
    ) -> Result<Self, AddressError> {
        let config = config(parameters)?;
        let servers = servers(parameters)?;

        // `prefer` permits a connection without GSSAPI, so it can be honored.
        if !matches!(
            parameters.get("gssencmode"),
            None | Some("disable" | "prefer")
        ) {
            return Err(AddressError::new(
                "gssencmode must be disable or prefer, because GSSAPI is not supported",
            ));
        }
        let is_shuffled = match parameters.get("load_balance_hosts") {
            None | Some("disable") => false,
            Some("random") => true,
            Some(_) => {
                return Err(AddressError::new(
                    "load_balance_hosts must be disable or random",
                ));
            }
        };

        // These are the locations of libpq, so that the files for `psql` work here too.
        let directory;
        let default_passfile;
        if cfg!(windows) {
            directory = environment("APPDATA").map(|data| PathBuf::from(data).join("postgresql"));
            default_passfile = directory.as_ref().map(|path| path.join("pgpass.conf"));
        } else {
            directory = home.as_ref().map(|home| home.join(".postgresql"));
            default_passfile = home.map(|home| home.join(".pgpass"));
        }
        let passfile = parameters.get("passfile").map(PathBuf::from);

        // This form of the address appears in messages, so it omits the password and the options.
        let hosts: Vec<_> = servers.iter().map(Server::to_string).collect();

        // Without a database name, the server selects the database that is named after the user.
        let database = config.get_dbname().or(config.get_user());
        let place = format!("postgres://{}/{}", hosts.join(","), database.unwrap_or(""));

        Ok(Self {
            tls: Tls::new(parameters, directory)?,
            passfile: passfile.or(default_passfile),
            default_connect_timeout: CONNECT_TIMEOUT,
            config,
            servers,
            first_server: Arc::default(),
            is_shuffled,
            allows_fsync_off: parameters.flag("allow_fsync_off")?.unwrap_or(false),
            place,
        })
    }

    /// Sets how long to wait for each server's TCP connection if the address has no
    /// `connect_timeout`. The default is 10 seconds.
    #[must_use]
    pub fn default_connect_timeout(mut self, timeout: Duration) -> Self {
        self.default_connect_timeout = timeout;
        self
    }

    /// Returns the servers and the database as a URL without credentials, for messages.
    #[must_use]
    pub fn place(&self) -> &str {
        &self.place
    }

    /// Checks that the configured certificate and key files are usable.
    ///
    /// # Errors
    ///
    /// Returns an error that names the file.
    pub fn check_files(&self) -> Result<(), AddressError> {
        self.tls.connector().map(drop).map_err(AddressError::new)
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.place)
    }
}

impl Server {
    pub(crate) fn is_socket(&self) -> bool {
        cfg!(unix) && self.ip.is_none() && self.host.starts_with('/')
    }
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, port, .. } = self;
        if host.contains(':') && !self.is_socket() {
            write!(f, "[{host}]:{port}")
        } else {
            write!(f, "{host}:{port}")
        }
    }
}

/// Returns the configuration that all servers share. The host, the port and the TLS mode are set
/// for each connection attempt.
fn config(parameters: &Parameters) -> Result<Config, AddressError> {
    // tokio-postgres validates these values itself when it parses its `name='value'` format.
    let mut text = String::new();
    for name in CLIENT_PARAMETERS.into_iter().chain(KEEPALIVE_PARAMETERS) {
        if let Some(value) = parameters.get(name) {
            let value = value.replace('\\', r"\\").replace('\'', r"\'");
            write!(text, "{name}='{value}' ").expect("writing to a string succeeds");
        }
    }
    let invalid = |error| AddressError::new(describe(&error));
    let mut config: Config = text.parse().map_err(invalid)?;

    // The password need not be UTF-8, so it cannot be part of the text above.
    if let Some(password) = &parameters.password {
        config.password(password);
    }

    // Stores and leases need the primary, whatever `target_session_attrs` is.
    config.target_session_attrs(TargetSessionAttrs::ReadWrite);
    if config.get_application_name().is_none() {
        let fallback = parameters.get("fallback_application_name");
        config.application_name(fallback.unwrap_or("treewarden"));
    }

    // With the defaults of the operating system, a dead server would go unnoticed for a long time.
    if config.get_tcp_user_timeout().is_none() {
        config.tcp_user_timeout(TCP_USER_TIMEOUT);
    }

    // The defaults form a set: none of them applies if the address has one of these parameters.
    if KEEPALIVE_PARAMETERS.map(|name| parameters.get(name)) == [None; 4] {
        config
            .keepalives_idle(KEEPALIVE_IDLE)
            .keepalives_interval(KEEPALIVE_INTERVAL)
            .keepalives_retries(KEEPALIVE_RETRIES);
    }

    // This is libpq's name for `keepalives_retries`. Its 0 selects a default.
    match parameters.get("keepalives_count").map(str::parse) {
        None | Some(Ok(0)) => {}
        Some(Ok(count)) => _ = config.keepalives_retries(count),
        Some(Err(_)) => return Err(AddressError::new("keepalives_count must be a number")),
    }
    Ok(config)
}

/// Combines the lists `host`, `hostaddr` and `port` into one entry for each server.
fn servers(parameters: &Parameters) -> Result<Vec<Server>, AddressError> {
    let hosts = parameters.list("host");
    let ips = parameters.list("hostaddr");
    let count = hosts.len().max(ips.len());
    if count == 0 {
        return Err(AddressError::new(
            "it names no server; for a local one, add ?host=/var/run/postgresql or set PGHOST",
        ));
    }
    if hosts.len() != ips.len() && !hosts.is_empty() && !ips.is_empty() {
        return Err(AddressError::new("it needs one hostaddr for each host"));
    }

    let mut ports = parameters.list("port");
    if ports.len() > count {
        // In `//db/shop?port=6432`, the option replaces the port that the host omits.
        ports.retain(|port| !port.is_empty());
    }
    if ports.len() > 1 && ports.len() != count {
        return Err(AddressError::new(
            "it needs one port, or one port for each host",
        ));
    }

    // The lists are matched by position, except that a single port applies to all hosts.
    let server = |at: usize| {
        let ip = ips.get(at).map(|ip| ip.parse()).transpose();
        let ip = ip.map_err(|_| AddressError::new("hostaddr must be an IP address"))?;
        let port = match ports.get(at).or(ports.first()) {
            None | Some(&"") => PORT,
            Some(port) => port
                .parse()
                .map_err(|_| AddressError::new("a port must be a number up to 65535"))?,
        };

        // TLS verification and messages need a name, so the IP address stands in for a missing one.
        let host = hosts.get(at).filter(|host| !host.is_empty());
        let host = host.or(ips.get(at)).unwrap_or(&"localhost").to_string();
        if host.starts_with('@') {
            return Err(AddressError::new(
                "a host that starts with @ is an abstract socket, which is not supported",
            ));
        }
        Ok(Server { host, ip, port })
    };
    (0..count).map(server).collect()
}
