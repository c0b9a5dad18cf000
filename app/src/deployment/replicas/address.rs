//! Selects the name and the addresses of a replica.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use treewarden_base::random::fresh_seed;
use treewarden_base::text;
use treewarden_cluster::NodeConfig;
use treewarden_cluster::node::addresses::{self, Addresses};

use crate::base::{AppError, Settings};

/// How much of the host's name is part of a replica's name.
const HOST_BYTES_MAX: usize = 50;

/// Parses the setting `cluster_advertise`. Port 0 stands for the listening port.
pub(super) fn advertised(settings: &Settings) -> Result<Option<SocketAddr>, AppError> {
    let Some(given) = settings.cluster_advertise.as_deref().map(text::trim) else {
        return Ok(None);
    };
    match addresses::advertised(given) {
        Some(address) => Ok(Some(address)),
        None => Err(AppError::Invalid(format!(
            "the setting cluster_advertise is {given:?}; write the IP or IP:PORT at which other \
             replicas reach this one"
        ))),
    }
}

/// Returns a configuration without secrets. `route` is the local address towards the database.
pub(super) async fn node_config(
    app: &str,
    settings: &Settings,
    route: Option<IpAddr>,
) -> Result<NodeConfig, AppError> {
    let host = addresses::host_name();
    let listen = settings.cluster_listen.map(|address| address.0);
    let Addresses { listen, advertise } = match Addresses::given(listen, advertised(settings)?) {
        Some(addresses) => addresses,
        None => {
            let ip = own_ip(route, settings.listen.ip(), host.as_deref()).await;
            Addresses::at(ip, listen)
        }
    };

    // The random suffix distinguishes the replicas of one host, and each of their restarts.
    let host = host.as_deref().unwrap_or("replica").chars();
    let host = host.take_while(|c| c.is_ascii_alphanumeric() || *c == '-');
    let host: String = host.take(HOST_BYTES_MAX).collect();
    let name = format!("{host}-{:08x}", fresh_seed() as u32);

    Ok(NodeConfig::new(app, name)
        .listen(listen)
        .advertise(advertise))
}

/// A database on loopback is either on a developer's machine or behind a sidecar proxy. The address
/// of the HTTP server tells these apart, and the name of a container resolves to its address.
async fn own_ip(route: Option<IpAddr>, http: IpAddr, host: Option<&str>) -> IpAddr {
    let found = match (route.filter(|ip| !ip.is_loopback()), host) {
        (None, _) if !http.is_unspecified() => Some(http),
        (None, Some(host)) => addresses::host_ip(host).await,
        (route, _) => route,
    };
    found.unwrap_or(Ipv4Addr::LOCALHOST.into())
}
