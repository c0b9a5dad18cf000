//! Selects the addresses of a node that has the same configuration as all others.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    path::Path,
};

use treewarden_base::{env, text};

/// The addresses of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Addresses {
    /// The address to listen on. Port 0 selects a free port.
    pub listen: SocketAddr,
    /// The address at which other nodes reach the node. Port 0 stands for the listening port.
    pub advertise: SocketAddr,
}

impl Addresses {
    /// Completes the configured addresses. Returns `None` if they name no address that other nodes
    /// can reach.
    pub fn given(listen: Option<SocketAddr>, advertise: Option<SocketAddr>) -> Option<Self> {
        let (listen, advertise) = match (listen, advertise) {
            (Some(listen), Some(advertise)) => (listen, advertise),
            (Some(listen), None) if !listen.ip().is_unspecified() => (listen, listen),
            (None, Some(advertise)) => {
                // Behind NAT, the machine does not have the advertised address, so it listens on all
                // interfaces. A loopback address is always local.
                let ip = match advertise.ip() {
                    ip if ip.is_loopback() => ip,
                    IpAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
                    IpAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
                };
                (SocketAddr::new(ip, advertise.port()), advertise)
            }
            (_, None) => return None,
        };
        Some(Self { listen, advertise })
    }

    /// Returns the addresses of a node that other nodes reach at `ip`.
    pub fn at(ip: IpAddr, listen: Option<SocketAddr>) -> Self {
        let advertise = SocketAddr::new(ip, listen.map_or(0, |address| address.port()));

        // A wildcard of the other IP version might not accept connections to `ip`.
        let same_family = listen.filter(|address| address.is_ipv4() == ip.is_ipv4());
        let listen = same_family.unwrap_or(advertise);
        Self { listen, advertise }
    }
}

/// Parses an advertised `IP` or `IP:PORT`, which cannot be a wildcard. A missing port becomes 0.
pub fn advertised(text: &str) -> Option<SocketAddr> {
    let without_port = |_| text.parse().map(|ip| SocketAddr::new(ip, 0));
    let address: SocketAddr = text.parse().or_else(without_port).ok()?;
    Some(address).filter(|address| !address.ip().is_unspecified())
}

/// Returns the name of this machine or container.
pub fn host_name() -> Option<String> {
    if env::is_simulated() {
        return None;
    }
    let name = std::env::var("HOSTNAME").or_else(|_| text::read(Path::new("/etc/hostname")));
    Some(name.ok()?.trim().to_owned()).filter(|name| !name.is_empty())
}

/// Returns an address of `host` that is not on loopback. The name of a container has one.
pub async fn host_ip(host: &str) -> Option<IpAddr> {
    let resolved = tokio::net::lookup_host((host, 0)).await.ok()?;
    let mut ips = resolved.map(|address| address.ip());
    ips.find(|ip| !ip.is_loopback())
}
