//! Seeds: the addresses, host names and files through which a node finds the cluster.
//!
//! The addresses behind names and files change, so `lookup` resolves them periodically. `aside`
//! provides threads for lookups that may hang.
//!
//! Joining is the job of the state machine, which retries a seed for as long as it knows no member
//! at that address.

mod aside;
mod lookup;
#[cfg(test)]
mod lookup_tests;

use std::{net::SocketAddr, path::PathBuf, str::FromStr};

pub(super) use lookup::{Found, look_again_and_again};
pub use lookup::{ResolveFuture, Resolver, SystemResolver};

/// A place at which to find the cluster: an address, a host name with a port, or a file that lists
/// them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Seed {
    /// A fixed address.
    Addr(SocketAddr),
    /// A `host:port` pair. If the name resolves to several addresses, as a headless Kubernetes
    /// service does, all are tried.
    Host(String),
    /// A file of seeds, written as `file:PATH`. Entries are separated by commas or white space, and
    /// `#` starts a comment.
    ///
    /// The file is read at each [`resolve_interval`](super::AgentConfig::resolve_interval), and
    /// does not have to exist yet. It can have at most 256 KiB, and cannot refer to other files.
    File(PathBuf),
}

impl Seed {
    pub(super) fn addr(&self) -> Option<SocketAddr> {
        match self {
            Self::Addr(addr) => Some(*addr),
            Self::Host(_) | Self::File(_) => None,
        }
    }
}

impl From<SocketAddr> for Seed {
    fn from(addr: SocketAddr) -> Self {
        Self::Addr(addr)
    }
}

impl FromStr for Seed {
    type Err = SeedError;

    fn from_str(text: &str) -> Result<Self, SeedError> {
        let text = treewarden_base::text::trim(text);
        if let Ok(addr) = text.parse() {
            return Ok(Self::Addr(addr));
        }
        if let Some(path) = text.strip_prefix("file:").filter(|path| !path.is_empty()) {
            return Ok(Self::File(path.into()));
        }
        match text.rsplit_once(':') {
            Some((host, port))
                if !host.is_empty() && !host.contains(':') && port.parse::<u16>().is_ok() =>
            {
                Ok(Self::Host(text.to_owned()))
            }
            _ => Err(SeedError {
                text: text.to_owned(),
            }),
        }
    }
}

/// The error for a seed that is not `address:port`, `host:port` or `file:path`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a seed must be address:port, host:port or file:path, not {text:?}")]
#[non_exhaustive]
pub struct SeedError {
    /// The invalid text.
    pub text: String,
}

/// Reads seeds from an environment variable, separated by commas or white space. Returns an empty
/// list if the variable is not set.
///
/// # Errors
///
/// Returns a [`SeedError`] for the first invalid seed.
pub fn seeds_from_env(variable: &str) -> Result<Vec<Seed>, SeedError> {
    parse_list(
        &std::env::var_os(variable)
            .unwrap_or_default()
            .to_string_lossy(),
    )
}

fn parse_list(text: &str) -> Result<Vec<Seed>, SeedError> {
    text.lines()
        .flat_map(parts_of_line)
        .map(str::parse)
        .collect()
}

/// Splits a line into entries, ignoring any comment.
fn parts_of_line(line: &str) -> impl Iterator<Item = &str> {
    // Concatenated files can have a byte order mark at the start of each part.
    let is_between = |c: char| c.is_whitespace() || ",\u{feff}".contains(c);
    line.split_once('#')
        .map_or(line, |(before, _)| before)
        .split(is_between)
        .filter(|part| !part.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeds_are_addresses_or_names_with_a_port() {
        let check = |text: &str, expected: Option<Seed>| {
            assert_eq!(text.parse().ok(), expected, "{text:?}")
        };
        check(
            "10.0.0.1:7946",
            Some(Seed::Addr("10.0.0.1:7946".parse().unwrap())),
        );
        check(
            "[::1]:7946",
            Some(Seed::Addr("[::1]:7946".parse().unwrap())),
        );
        check(
            "nodes.internal:7946",
            Some(Seed::Host("nodes.internal:7946".into())),
        );
        check("file:/etc/seeds", Some(Seed::File("/etc/seeds".into())));
        check(" 10.0.0.1:7946\t", "10.0.0.1:7946".parse().ok());
        check("\u{feff}10.0.0.1:7946\r\n", "10.0.0.1:7946".parse().ok());
        check("file:", None);
        check("nodes.internal", None);
        check("10.0.0.1", None);
        check("::1", None);
        check(":1", None);
        check("host:99999", None);
    }

    #[test]
    fn a_list_is_separated_by_commas_or_white_space() {
        assert_eq!(
            parse_list(" a:1, b:2 # not d:4\nc:3 ").map(|seeds| seeds.len()),
            Ok(3)
        );
        assert_eq!(parse_list(""), Ok(vec![]));
        assert_eq!(parse_list("a:1,b"), Err(SeedError { text: "b".into() }));
    }
}
