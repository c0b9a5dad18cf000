//! Serde support for the address of a server, such as `10.0.0.1:8080`, `localhost:8080` or `:8080`.
//!
//! Use it with `#[serde(with = "treewarden::operate::address")]` on a [`SocketAddr`].

use std::net::{Ipv4Addr, SocketAddr};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};

/// Parses `IP:PORT`, `localhost:PORT`, or `:PORT` for all IPv4 interfaces. It resolves no names.
///
/// # Errors
///
/// Returns a message with the accepted forms.
pub fn parse(text: &str) -> Result<SocketAddr, String> {
    let trimmed = crate::text::trimmed(text);
    let named = || {
        let (host, port) = trimmed.split_once(':')?;
        let ip = match &*host.to_ascii_lowercase() {
            "" => Ipv4Addr::UNSPECIFIED,
            "localhost" => Ipv4Addr::LOCALHOST,
            _ => return None,
        };
        Some(SocketAddr::from((ip, port.parse().ok()?)))
    };
    trimmed.parse().ok().or_else(named).ok_or_else(|| {
        format!(
            "{text:?} is not an address to listen on; write IP:PORT, localhost:PORT, or :PORT for \
             all interfaces"
        )
    })
}

/// Serializes an address as `IP:PORT`.
///
/// # Errors
///
/// Returns the serializer's error.
pub fn serialize<S: Serializer>(address: &SocketAddr, serializer: S) -> Result<S::Ok, S::Error> {
    address.serialize(serializer)
}

/// Deserializes an address from a string; see [`parse`].
///
/// # Errors
///
/// Fails if the value is not a string with an address.
pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<SocketAddr, D::Error> {
    parse(&String::deserialize(deserializer)?).map_err(D::Error::custom)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_needs_a_port_and_no_name_server() {
        for (text, address) in [
            ("10.0.0.1:80\n", "10.0.0.1:80"),
            ("[::]:80", "[::]:80"),
            ("LocalHost:80", "127.0.0.1:80"),
            (":80", "0.0.0.0:80"),
        ] {
            assert_eq!(parse(text).unwrap().to_string(), address);
        }
        for text in [
            "",
            "80",
            "localhost",
            "shop:80",
            ":65536",
            "::1",
            "http://localhost:80",
        ] {
            assert!(parse(text).unwrap_err().contains("IP:PORT"), "{text}");
        }
    }
}
