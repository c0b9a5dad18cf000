//! The connection parameters of a URL, with defaults from the environment.
//!
//! Errors never quote a value, because a mistyped URL can put the password anywhere.

use std::collections::BTreeMap;
use std::path::Path;

use percent_encoding::percent_decode_str;

use crate::AddressError;
use crate::error::warn_once;

/// The supported parameters, each with the environment variable that provides its default.
const PARAMETERS: &[(&str, Option<&str>)] = &[
    ("allow_fsync_off", None),
    ("application_name", Some("PGAPPNAME")),
    ("channel_binding", Some("PGCHANNELBINDING")),
    ("connect_timeout", Some("PGCONNECT_TIMEOUT")),
    ("dbname", Some("PGDATABASE")),
    ("fallback_application_name", None),
    ("gssencmode", None),
    ("host", Some("PGHOST")),
    ("hostaddr", Some("PGHOSTADDR")),
    ("keepalives", None),
    ("keepalives_count", None),
    ("keepalives_idle", None),
    ("keepalives_interval", None),
    ("keepalives_retries", None),
    ("load_balance_hosts", Some("PGLOADBALANCEHOSTS")),
    ("options", Some("PGOPTIONS")),
    ("passfile", Some("PGPASSFILE")),
    ("password", Some("PGPASSWORD")),
    ("port", Some("PGPORT")),
    ("sslcert", Some("PGSSLCERT")),
    ("sslkey", Some("PGSSLKEY")),
    ("sslmode", Some("PGSSLMODE")),
    ("sslnegotiation", None),
    ("sslrootcert", Some("PGSSLROOTCERT")),
    ("sslsni", Some("PGSSLSNI")),
    ("target_session_attrs", None),
    ("tcp_user_timeout", None),
    ("uselibpqcompat", None),
    ("user", Some("PGUSER")),
];

/// The options of libpq that make no difference here, whatever their value is.
const IGNORED: &[&str] = &[
    "client_encoding",
    "gssdelegation",
    "gsslib",
    "krbsrvname",
    "max_protocol_version",
    "sslcompression",
];

/// The remaining options of libpq, each with those values that ask for what happens anyway.
const UNSUPPORTED: &[(&str, &[&str])] = &[
    ("min_protocol_version", &["3.0"]),
    ("oauth_client_id", &[]),
    ("oauth_client_secret", &[]),
    ("oauth_issuer", &[]),
    ("oauth_scope", &[]),
    ("replication", &["0", "false", "no", "off"]),
    ("require_auth", &[]),
    ("requirepeer", &[]),
    ("scram_client_key", &[]),
    ("scram_server_key", &[]),
    ("service", &[]),
    ("ssl_max_protocol_version", &["TLSv1.3"]),
    ("ssl_min_protocol_version", &["TLSv1", "TLSv1.1", "TLSv1.2"]),
    ("sslcertmode", &["allow"]),
    ("sslcrl", &[]),
    ("sslcrldir", &[]),
    ("sslkeylogfile", &[]),
    ("sslpassword", &[]),
];

/// Variables that select a server or restrict connections in libpq, but have no effect here.
const UNSUPPORTED_VARIABLES: &[&str] = &[
    "PGMINPROTOCOLVERSION",
    "PGREQUIREAUTH",
    "PGREQUIREPEER",
    "PGREQUIRESSL",
    "PGSERVICE",
    "PGSSLCERTMODE",
    "PGSSLCRL",
    "PGSSLCRLDIR",
    "PGSSLMAXPROTOCOLVERSION",
    "PGSSLMINPROTOCOLVERSION",
    "PGSSLNEGOTIATION",
];

/// Returns the value of an environment variable.
pub(crate) type Environment<'e> = &'e dyn Fn(&str) -> Option<String>;

/// Decoded parameters. `host`, `hostaddr` and `port` are comma-separated lists.
#[derive(Default)]
pub(crate) struct Parameters {
    values: BTreeMap<&'static str, String>,
    /// A password need not be UTF-8.
    pub(crate) password: Option<Vec<u8>>,
    /// The environment variables that have provided a value.
    pub(crate) variables: Vec<&'static str>,
}

impl Parameters {
    pub(crate) fn parse(url: &str) -> Result<Self, AddressError> {
        // A URL that was read from a file can have a byte order mark and a line ending.
        let url = url.trim_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
        let schemes = ["postgres://", "postgresql://"];
        let Some(rest) = schemes.iter().find_map(|scheme| url.strip_prefix(scheme)) else {
            return Err(AddressError::new("it must start with postgres://"));
        };
        let (rest, query) = split_query(rest);
        let (credentials, rest) = rest.split_once('@').unwrap_or(("", rest));
        if rest.contains('@') {
            return Err(AddressError::new(
                "it contains more than one @; write an @ in a user name or a password as %40",
            ));
        }
        let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
        let (hosts, database) = rest.split_once('/').unwrap_or((rest, ""));

        let mut parameters = Self::default();
        parameters.set("user", user)?;
        parameters.set("password", password)?;
        parameters.set("dbname", database)?;
        for host in hosts.split(',').filter(|_| !hosts.is_empty()) {
            let (host, port) = split_port(host)?;
            parameters.set("host", host)?;
            parameters.set("port", port)?;
        }
        parameters.set_options(query)?;
        Ok(parameters)
    }

    /// Applies the `name=value` options after the `?` of a URL. An option replaces an earlier
    /// value, except that `host`, `hostaddr` and `port` extend their lists.
    fn set_options(&mut self, query: &str) -> Result<(), AddressError> {
        // Text after an unescaped & in a password looks like another option.
        let mut follows_password = false;
        for option in query.split('&').filter(|option| !option.is_empty()) {
            let Some((name, value)) = option.split_once('=') else {
                return Err(AddressError::new(
                    "an option has no value; write options as name=value, and an & in a value as %26",
                ));
            };

            // An unsupported option is accepted if its value asks for nothing.
            let decoded = percent_decode_str(name).decode_utf8_lossy();
            let unsupported = UNSUPPORTED.iter().find(|option| option.0 == decoded);
            let is_neutral =
                |(_, neutral): &(_, &[_])| value.is_empty() || neutral.contains(&value);

            match known(&decoded) {
                Some(name) => self.set(name, value)?,
                None if IGNORED.contains(&&*decoded) || unsupported.is_some_and(is_neutral) => {}

                // This message omits the name, which may be a part of the password.
                None if follows_password && unsupported.is_none() => {
                    return Err(AddressError::new(
                        "an option after the password is not supported; write an & in a password as %26",
                    ));
                }
                None => {
                    return Err(AddressError::new(format!(
                        "the option {name:?} is not supported"
                    )));
                }
            }
            follows_password |= name == "password";
        }
        Ok(())
    }

    fn set(&mut self, name: &'static str, encoded: &str) -> Result<(), AddressError> {
        let decoded = percent_decode_str(encoded);
        if name == "password" {
            self.password = (!encoded.is_empty()).then(|| decoded.collect());
            return Ok(());
        }
        // Messages quote these values. Other ones either fail to parse or are never shown.
        let is_shown = matches!(
            name,
            "host" | "dbname" | "user" | "passfile" | "sslcert" | "sslkey" | "sslrootcert"
        );
        let lowercase = encoded.to_ascii_lowercase();
        if is_shown && (lowercase.contains("password=") || lowercase.contains("pwd=")) {
            return Err(AddressError::new(format!(
                "its {name} seems to contain a password; write ? before the first option, and & \
                 before each other one"
            )));
        }
        let not_text = |_| AddressError::new(format!("the value of {name} is not UTF-8"));
        let value = decoded.decode_utf8().map_err(not_text)?;
        match (name, self.values.get_mut(name)) {
            ("host" | "hostaddr" | "port", Some(list)) => *list = format!("{list},{value}"),
            _ => drop(self.values.insert(name, value.into_owned())),
        }
        Ok(())
    }

    /// Takes the parameters that the URL omits from the environment.
    ///
    /// Unlike in libpq, no variable changes the server or the database of a URL that names a host.
    /// Otherwise a variable that is meant for `psql` could make a service open a new, empty store.
    pub(crate) fn add_defaults(&mut self, environment: Environment<'_>) {
        let variable = |name| environment(name).filter(|value| !value.is_empty());

        // These describe the URL alone, so they are determined before any variable is added.
        let names_host = self.get("host").or(self.get("hostaddr")).is_some();
        // The default database is named after the user.
        let names_database = self.get("dbname").is_some();
        let follows_libpq = matches!(self.flag("uselibpqcompat"), Ok(Some(true)));

        for &(name, source) in PARAMETERS {
            let Some((source, value)) = source.zip(source.and_then(variable)) else {
                continue;
            };

            // `Address::parse_in` reads the password, which can also be in a file.
            if name == "password" {
                continue;
            }

            // `PARAMETERS` lists `sslmode` before `sslrootcert`, so this includes `PGSSLMODE`.
            let is_verified = matches!(self.get("sslmode"), Some("verify-ca" | "verify-full"));
            let is_missing = || !Path::new(&value).exists();

            // This is the reason to ignore the variable, or `None` if it is used.
            let ignored = match name {
                _ if self.get(name).is_some() => continue,
                // If the address names the database, the user name does not select it.
                "user" if names_database => None,
                "host" | "hostaddr" | "port" | "dbname" | "user" if names_host => {
                    Some("the PostgreSQL address names a host; add the value to the address")
                }
                "sslmode"
                    if matches!(&*value, "disable" | "allow" | "prefer") && !follows_libpq =>
                {
                    Some(
                        "it would turn off the verification of the PostgreSQL server; to confirm that, \
                     set sslmode or uselibpqcompat=true in the address",
                    )
                }
                // If verification is demanded, a missing file must fail the connection instead of
                // being ignored. `system` is not a file name.
                "sslrootcert" if is_verified || value == "system" => None,
                // libpq ignores these too, and some environments rely on that.
                "sslcert" | "sslrootcert" if is_missing() => Some("its file does not exist"),
                _ => None,
            };
            if let Some(reason) = ignored {
                warn_once(format!("ignoring {source} because {reason}"));
                continue;
            }

            self.values.insert(name, value);
            self.variables.push(source);
        }

        for name in UNSUPPORTED_VARIABLES {
            if variable(name).is_some() {
                warn_once(format!("ignoring {name} because it is not supported"));
            }
        }
    }

    /// Returns the value of a parameter. An empty value counts as absent.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        let value = self.values.get(name)?;
        let is_list = matches!(name, "host" | "hostaddr" | "port");
        let is_empty = value.chars().all(|c| is_list && c == ',');
        (!is_empty).then_some(value)
    }

    /// Returns the elements of a list, including empty ones.
    pub(crate) fn list(&self, name: &str) -> Vec<&str> {
        let list = self.get(name);
        list.map_or_else(Vec::new, |list| list.split(',').collect())
    }

    pub(crate) fn flag(&self, name: &str) -> Result<Option<bool>, AddressError> {
        match self.get(name) {
            None => Ok(None),
            Some("true" | "1") => Ok(Some(true)),
            Some("false" | "0") => Ok(Some(false)),
            Some(_) => Err(AddressError::new(format!("{name} must be true or false"))),
        }
    }
}

fn known(name: &str) -> Option<&'static str> {
    let mut names = PARAMETERS.iter().map(|&(name, _)| name);
    names.find(|known| *known == name)
}

/// Splits off the options. A password can contain a `?`, and an option can contain an `@`.
fn split_query(url: &str) -> (&str, &str) {
    let is_option = |text: &str| {
        text.split_once('=')
            .and_then(|pair| known(pair.0))
            .is_some()
    };
    let (before_at, _) = url.split_once('@').unwrap_or_default();
    let has_options = |(_, query): (&str, &str)| query.split('&').any(is_option);
    let start = if before_at.split_once('?').is_some_and(has_options) {
        0
    } else {
        before_at.len()
    };
    match url[start..].find('?') {
        Some(at) => (&url[..start + at], &url[start + at + 1..]),
        None => (url, ""),
    }
}

fn split_port(host: &str) -> Result<(&str, &str), AddressError> {
    let Some(bracketed) = host.strip_prefix('[') else {
        return Ok(host.split_once(':').unwrap_or((host, "")));
    };
    let parts = bracketed.split_once("]:");
    let parts = parts.or_else(|| Some((bracketed.strip_suffix(']')?, "")));
    parts.ok_or_else(|| AddressError::new("write an IPv6 host as [::1] or [::1]:5432"))
}
