//! Addresses.

use hyper::Uri;
/// One member of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Endpoint {
    pub(super) is_encrypted: bool,
    /// Without the brackets of an IPv6 address.
    pub(super) host: String,
    pub(super) port: u16,
    /// As it is written, for messages and the `Host` header.
    pub(super) authority: String,
    /// In front of each path; doesn't end with a slash.
    pub(super) base: String,
}

impl Endpoint {
    /// # Errors
    ///
    /// What is wrong. No part of a password is repeated.
    pub(super) fn parse(url: &str) -> Result<Self, String> {
        if url.contains('@') {
            return Err(
                "the address has an @; users, passwords and tokens are set beside it".into(),
            );
        }
        let refused = |what: &str| Err(format!("{url:?} is no address of a server: {what}"));
        let uri: Uri = match url.parse() {
            Ok(uri) => uri,
            Err(error) => return refused(&error.to_string()),
        };
        let is_encrypted = match uri.scheme_str() {
            Some("https") => true,
            Some("http") => false,
            _ => return refused("it has to begin with http:// or https://"),
        };
        if uri.query().is_some() {
            return refused("it has a query");
        }
        let (Some(host), Some(authority)) = (uri.host(), uri.authority()) else {
            return refused("it names no host");
        };
        if host.is_empty() {
            return refused("it names no host");
        }
        Ok(Self {
            is_encrypted,
            host: host.trim_matches(['[', ']']).to_owned(),
            port: uri.port_u16().unwrap_or(match is_encrypted {
                true => 443,
                false => 80,
            }),
            authority: authority.to_string(),
            base: uri.path().trim_end_matches('/').to_owned(),
        })
    }

    /// All that are named, with commas between them.
    pub(super) fn parse_all(urls: &str) -> Result<Vec<Self>, String> {
        let urls = urls.split(',').map(str::trim).filter(|url| !url.is_empty());
        let endpoints: Vec<Self> = urls.map(Self::parse).collect::<Result<_, _>>()?;
        match endpoints.is_empty() {
            true => Err("no address of a server is given".into()),
            false => Ok(endpoints),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_read_as_people_write_them() {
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
    fn a_wrong_address_is_explained_without_its_password() {
        for (url, hint) in [
            ("", "no address"),
            ("a:2379", "http://"),
            ("http://u:s3cret@a", "beside it"),
            ("http://a/?x=s3", "query"),
            ("http:///x", ""),
            ("http://a b", ""),
        ] {
            let error = Endpoint::parse_all(url).expect_err(url);
            assert!(error.contains(hint), "{url}: {error}");
            assert!(!error.contains("s3cret"), "{error}");
        }
    }
}
