//! The network between this machine and its database.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::net::{TcpStream, UdpSocket, lookup_host};
use tokio::task::JoinSet;
use tokio::time::timeout;
use treewarden_base::task::erased;

use crate::Address;
use crate::address::Server;

impl Server {
    /// Returns its IP addresses. There are none for a Unix socket, or if the lookup fails.
    async fn resolve(&self) -> Vec<SocketAddr> {
        if self.is_socket() {
            return Vec::new();
        }
        let ip = self.ip.map(|ip| ip.to_string());
        let found = lookup_host((ip.as_deref().unwrap_or(&self.host), self.port)).await;
        found.into_iter().flatten().collect()
    }
}

impl Address {
    /// Returns the local address of connections to the server, or `None` for a Unix socket or if
    /// there is no route. No packet is sent to the server.
    pub async fn local_ip(&self) -> Option<IpAddr> {
        for server in &self.servers {
            for remote in server.resolve().await {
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

    /// Returns how long [`connect`](Self::connect) needs if every IP address is silent, plus the
    /// time for one more.
    pub(crate) async fn search_time(&self) -> Duration {
        let limit = self.connect_timeout();
        let mut attempts = 1;
        for server in &self.servers {
            let found = timeout(limit, server.resolve()).await.unwrap_or_default();
            attempts += found.len().max(1) as u32;
        }
        limit.saturating_mul(attempts)
    }

    /// Returns whether the machine of the current server neither accepts nor refuses a TCP
    /// connection in this time. The load of the server does not delay that response.
    pub(crate) async fn drops_packets(&self, limit: Duration) -> bool {
        let server = &self.servers[self.first_server.load(Relaxed)];
        let probing = async {
            let mut probes = JoinSet::new();
            for remote in server.resolve().await {
                probes.spawn(erased(
                    async move { drop(TcpStream::connect(remote).await) },
                ));
            }
            probes.join_next().await;
        };
        timeout(limit, probing).await.is_err()
    }
}
