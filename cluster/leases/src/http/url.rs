//! The URLs of a server's members.

use hyper::Uri;

/// One member of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Endpoint {
    pub(super) is_encrypted: bool,
    /// Without the brackets of an IPv6 address.
    pub(super) host: String,
    pub(super) port: u16,
    /// The host and the port as written, for messages and the `Host` header.
    pub(super) authority: String,
    /// The prefix of each path, without a trailing slash.
    pub(super) base: String,
}

impl Endpoint {
    /// Parses `http[s]://host[:port][/prefix]`. The caller has already rejected addresses with
    /// credentials or a query.
    fn parse(url: &str) -> Result<Self, String> {
        let refused = |cause: &str| Err(format!("invalid server address {url:?}: {cause}"));
        let uri: Uri = match url.parse() {
            Ok(uri) => uri,
            Err(error) => return refused(&error.to_string()),
        };

        let is_encrypted = match uri.scheme_str() {
            Some("https") => true,
            Some("http") => false,
            _ => return refused("it must start with http:// or https://"),
        };

        let (Some(host), Some(authority)) = (uri.host(), uri.authority()) else {
            return refused("it names no host");
        };
        if host.is_empty() {
            return refused("it names no host");
        }

        // `Uri` reports an invalid port as absent, which would silently select the default port.
        // Without credentials, anything in the authority besides the host is a port.
        let has_port = authority.as_str().trim_end_matches(':') != host;
        if has_port && uri.port_u16().is_none() {
            return refused("the port must be a number up to 65535");
        }

        let default_port = if is_encrypted { 443 } else { 80 };
        Ok(Self {
            is_encrypted,
            host: host.trim_matches(['[', ']']).to_owned(),
            port: uri.port_u16().unwrap_or(default_port),
            authority: authority.to_string(),
            base: uri.path().trim_end_matches('/').to_owned(),
        })
    }

    /// Parses a comma-separated list. Errors quote it, so it must not contain credentials.
    pub(super) fn parse_all(urls: &str) -> Result<Vec<Self>, String> {
        let urls = urls.split(',').map(str::trim).filter(|url| !url.is_empty());
        let endpoints: Vec<Self> = urls.map(Self::parse).collect::<Result<_, _>>()?;
        if endpoints.is_empty() {
            Err("no address was given for the server".into())
        } else {
            Ok(endpoints)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_address_forms_are_parsed() {
        let endpoints = Endpoint::parse_all("https://a , http://[::1]:2379/,http://c/proxy/etcd/");
        let endpoints = endpoints.expect("good addresses");
        let found = endpoints.iter().map(|endpoint| {
            let Endpoint {
                host, port, base, ..
            } = endpoint;
            (endpoint.is_encrypted, &**host, *port, &**base)
        });
        let expected = [
            (true, "a", 443, ""),
            (false, "::1", 2379, ""),
            (false, "c", 80, "/proxy/etcd"),
        ];
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn invalid_address_is_explained() {
        for (url, hint) in [
            ("", "no address"),
            ("a:2379", "http://"),
            ("http://a:23790000", "port"),
            ("http:///x", ""),
            ("http://a b", ""),
        ] {
            let error = Endpoint::parse_all(url).expect_err(url);
            assert!(error.contains(hint), "{url}: {error}");
        }
    }
}
