//! Finds the network interface through which this machine reaches its database.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use tokio::net::{UdpSocket, lookup_host};

use crate::Address;

impl Address {
    /// Returns the local address of connections to the server, or `None` for a Unix socket or if
    /// there is no route. No packet is sent to the server.
    pub async fn local_ip(&self) -> Option<IpAddr> {
        for server in self.servers.iter().filter(|server| !server.is_socket()) {
            let host = server
                .ip
                .map_or_else(|| server.host.clone(), |ip| ip.to_string());
            let resolved = lookup_host((host, server.port)).await;
            for remote in resolved.into_iter().flatten() {
                let any: IpAddr = if remote.is_ipv4() {
                    Ipv4Addr::UNSPECIFIED.into()
                } else {
                    Ipv6Addr::UNSPECIFIED.into()
                };
                if let Ok(socket) = UdpSocket::bind((any, 0)).await
                    && socket.connect(remote).await.is_ok()
                {
                    return Some(socket.local_addr().ok()?.ip());
                }
            }
        }
        None
    }
}
