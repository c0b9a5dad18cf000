//! The canonical form of socket addresses.
//!
//! A dual-stack IPv6 socket reports an IPv4 peer as `::ffff:10.0.0.1`. Sessions, seeds and records
//! compare addresses, so every incoming IPv4-mapped address is converted to plain IPv4.

use std::net::SocketAddr;

/// Converts an IPv4-mapped IPv6 address to IPv4. Other addresses are returned unchanged.
pub fn canonical(addr: SocketAddr) -> SocketAddr {
    match addr {
        SocketAddr::V6(v6) => match v6.ip().to_ipv4_mapped() {
            Some(ip) => SocketAddr::from((ip, v6.port())),
            None => addr,
        },
        SocketAddr::V4(_) => addr,
    }
}

/// Returns the address in a form that an IPv6 socket accepts on every operating system.
pub(crate) fn for_ipv6_socket(addr: SocketAddr) -> SocketAddr {
    match addr {
        SocketAddr::V4(v4) => SocketAddr::from((v4.ip().to_ipv6_mapped(), v4.port())),
        SocketAddr::V6(_) => addr,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ipv4_mapped_address_is_canonicalized_to_ipv4() {
        let check = |text: &str, expected: &str| {
            let addr = text.parse().unwrap();
            assert_eq!(canonical(addr).to_string(), expected);
            assert_eq!(canonical(for_ipv6_socket(addr)).to_string(), expected);
            assert!(for_ipv6_socket(addr).is_ipv6());
        };
        check("[::ffff:10.0.0.1]:7", "10.0.0.1:7");
        check("10.0.0.1:7", "10.0.0.1:7");
        check("[::1]:7", "[::1]:7");
        check("[fe80::1%2]:7", "[fe80::1%2]:7");
    }
}
