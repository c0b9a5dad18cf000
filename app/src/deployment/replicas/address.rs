//! Selects the name and the addresses of a replica.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

use treewarden_base::random::fresh_seed;
use treewarden_base::{env, text};
use treewarden_cluster::NodeConfig;

use crate::base::{AppError, Settings};

/// How much of the host's name is part of a replica's name.
const HOST_BYTES_MAX: usize = 50;

/// Parses the setting `cluster_advertise`. Port 0 stands for the listening port.
pub(super) fn advertised(settings: &Settings) -> Result<Option<SocketAddr>, AppError> {
    let Some(given) = settings.cluster_advertise.as_deref().map(text::trim) else {
        return Ok(None);
    };
    match given
        .parse()
        .or_else(|_| given.parse().map(|ip| SocketAddr::new(ip, 0)))
    {
        Ok(address) if !address.ip().is_unspecified() => Ok(Some(address)),
        _ => Err(AppError::Invalid(format!(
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
    let host = host_name();
    let configured_listen = settings.cluster_listen.map(|address| address.0);

    // Port 0 selects a free port in `listen`, and stands for the listening port in `advertise`.
    let (listen, advertise) = match (configured_listen, advertised(settings)?) {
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

        // `listen` is missing or a wildcard, so it names no address that others can reach.
        (listen, None) => {
            let ip = own_ip(route, settings.listen.ip(), host.as_deref()).await;
            let own = SocketAddr::new(ip, listen.map_or(0, |address| address.port()));

            // A wildcard of the other IP version might not accept connections to `own`.
            let same_family = listen.filter(|address| address.is_ipv4() == ip.is_ipv4());
            (same_family.unwrap_or(own), own)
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
        (None, Some(host)) => {
            let resolved = tokio::net::lookup_host((host, 0)).await;
            resolved
                .into_iter()
                .flatten()
                .map(|address| address.ip())
                .find(|ip| !ip.is_loopback())
        }
        (route, _) => route,
    };
    found.unwrap_or(Ipv4Addr::LOCALHOST.into())
}

fn host_name() -> Option<String> {
    if env::is_simulated() {
        return None;
    }
    let name = std::env::var("HOSTNAME").or_else(|_| text::read(Path::new("/etc/hostname")));
    Some(name.ok()?.trim().to_owned()).filter(|name| !name.is_empty())
}
