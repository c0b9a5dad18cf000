//! Configures one of any number of identical nodes, which share a secret and their seeds.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket},
    num::NonZeroUsize,
    time::Duration,
};

use tokio::{net::lookup_host, time::timeout};
use treewarden_base::random::fresh_seed;
use treewarden_certs::ClusterSecret;
use treewarden_runtime::Failure;

use super::variables::{ADVERTISE, LISTEN, MEMBERS_MIN, NAME, SECRET, SEEDS, Variables};
use crate::{
    agent::Seed,
    node::{
        NodeConfig,
        addresses::{self, Addresses},
        file::address,
    },
    transport::Identity,
};

/// The port of a node whose seeds are all in files.
const PORT_DEFAULT: u16 = 7946;

/// How long the search for the node's own address waits for each seed's name.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) async fn config(
    cluster: &str,
    secret: &str,
    variables: &mut Variables,
) -> Result<NodeConfig, Failure> {
    // A manifest or a compose file passes a missing value as an empty one.
    let mut given = |name| {
        let text = variables.text(name)?;
        Ok::<_, Failure>(text.filter(|text| !text.is_empty()))
    };
    let (seeds, name) = (given(SEEDS)?, given(NAME)?);
    let members_min = given(MEMBERS_MIN)?;
    let (listen, advertise) = (given(LISTEN)?, given(ADVERTISE)?);

    // The errors below do not quote a value, which may be a secret in the wrong variable.
    let secret = ClusterSecret::parse(secret).map_err(|error| invalid(SECRET, error))?;
    let seeds = parse_seeds(&seeds.unwrap_or_default())?;
    let members_min = members_min.map(|text| {
        let members = text.parse::<NonZeroUsize>();
        members.map_err(|_| invalid(MEMBERS_MIN, "write a number from 1 up"))
    });
    let members_min = members_min.transpose()?;
    let listen =
        listen.map(|text| address(&text).ok_or_else(|| invalid(LISTEN, "write IP:PORT or :PORT")));
    let advertise = advertise.map(|text| {
        let remedy = "write the IP or IP:PORT at which other nodes reach this one";
        addresses::advertised(&text).ok_or_else(|| invalid(ADVERTISE, remedy))
    });
    let addresses = choose_addresses(&seeds, listen.transpose()?, advertise.transpose()?).await?;

    let name = name.unwrap_or_else(|| name_at(addresses));
    let identity = Identity::new(cluster, &name).map_err(|_| {
        let rule = "must have 1 to 64 letters, digits or -._~";
        match Identity::new(cluster, "node") {
            Ok(_) => invalid(NAME, format_args!("a name {rule}")),
            Err(_) => Failure::permanent(format!("the cluster's name {cluster:?} {rule}")),
        }
    })?;

    let mut config = NodeConfig::new(cluster, name)
        .listen(addresses.listen)
        .advertise(addresses.advertise)
        .seeds(seeds)
        .keyring(secret.keyring(cluster))
        .credentials(secret.credentials(&identity)?);
    config.members_min = members_min.map(NonZeroUsize::get);
    Ok(config)
}

fn invalid(variable: &str, reason: impl std::fmt::Display) -> Failure {
    Failure::permanent(format!("{variable} is invalid: {reason}"))
}

fn parse_seeds(text: &str) -> Result<Vec<Seed>, Failure> {
    let parts = text.split(|c: char| c == ',' || c.is_whitespace());
    let parts = parts.filter(|part| !part.is_empty());
    let mut seeds = Vec::new();
    for (part, number) in parts.zip(1..) {
        let reason = || format!("its seed {number} is not IP:PORT, HOST:PORT or file:PATH");
        seeds.push(part.parse().map_err(|_| invalid(SEEDS, reason()))?);
    }

    // Without seeds, each of the identical nodes would be a cluster of its own.
    if seeds.is_empty() {
        return Err(Failure::permanent(format!(
            "{SECRET} is set without {SEEDS}; set it to the addresses of some nodes, or to a \
             HOST:PORT that resolves to them"
        )));
    }
    Ok(seeds)
}

async fn choose_addresses(
    seeds: &[Seed],
    listen: Option<SocketAddr>,
    mut advertise: Option<SocketAddr>,
) -> Result<Addresses, Failure> {
    // The seeds are nodes like this one, so their port is the default.
    let port = seeds.iter().find_map(port_of).unwrap_or(PORT_DEFAULT);
    if let Some(advertise) = &mut advertise
        && advertise.port() == 0
        && listen.is_none()
    {
        advertise.set_port(port);
    }
    if let Some(addresses) = Addresses::given(listen, advertise) {
        return Ok(addresses);
    }

    let Some(ip) = own_ip(seeds).await else {
        return Err(Failure::msg(format!(
            "failed to find the address of this node: there is no route to a seed, and the host's \
             name has no address; check {SEEDS}, or set {ADVERTISE}"
        )));
    };
    let listen = listen.unwrap_or(SocketAddr::new(ip, port));
    Ok(Addresses::at(ip, Some(listen)))
}

fn port_of(seed: &Seed) -> Option<u16> {
    match seed {
        Seed::Addr(address) => Some(address.port()),
        Seed::Host(host) => host.rsplit(':').next()?.parse().ok(),
        Seed::File(_) => None,
    }
}

/// Returns the address of the interface that leads to the seeds. Their name may not resolve before
/// the first node runs, so the host's own name is the fallback.
async fn own_ip(seeds: &[Seed]) -> Option<IpAddr> {
    let host_name = addresses::host_name();
    let mut loopback = None;
    let mut is_on_one_machine = true;
    for seed in seeds {
        let targets = match seed {
            Seed::Addr(address) => vec![*address],
            Seed::Host(host) => match timeout(LOOKUP_TIMEOUT, lookup_host(host)).await {
                Ok(Ok(found)) => found.collect(),
                Ok(Err(_)) | Err(_) => Vec::new(),
            },
            Seed::File(_) => continue,
        };

        for ip in targets.iter().copied().filter_map(route_to) {
            if !ip.is_loopback() {
                return Some(ip);
            }
            loopback.get_or_insert(ip);
        }
        is_on_one_machine &= means_loopback(seed, &targets, host_name.as_deref());
    }

    // A machine whose network is not up yet reaches only itself, and must not stay on loopback.
    match loopback.filter(|_| is_on_one_machine) {
        Some(ip) => Some(ip),
        None => addresses::host_ip(&host_name?).await,
    }
}

/// Returns whether a seed with these addresses is meant for a cluster on loopback. The machine's own
/// name is not, although Debian resolves it to loopback.
fn means_loopback(seed: &Seed, targets: &[SocketAddr], host_name: Option<&str>) -> bool {
    let first_label = |name: &str| name.split(['.', ':']).next().map(str::to_ascii_lowercase);
    let own_label = host_name
        .and_then(first_label)
        .filter(|own| own != "localhost");
    let is_own_name = matches!(seed, Seed::Host(host) if first_label(host) == own_label);
    !is_own_name && targets.iter().any(|target| target.ip().is_loopback())
}

/// Returns the local address of the route to `target`. Connecting a UDP socket sends nothing.
fn route_to(target: SocketAddr) -> Option<IpAddr> {
    let any: IpAddr = match target {
        SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect(target).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

/// Names a node after its address.
///
/// A process that restarts at the same address then replaces its earlier boot at once.
fn name_at(Addresses { listen, advertise }: Addresses) -> String {
    let ip = advertise.ip().to_string().replace(':', "-");
    match (advertise.port(), listen.port()) {
        (0, 0) => format!("{ip}-{:08x}", fresh_seed() as u32),
        (0, port) | (port, _) => format!("{ip}-{port}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_name_and_unreachable_seeds_do_not_mean_loopback() {
        let cases = [
            ("127.0.0.1:7946", Some("127.0.0.1:7946"), true),
            ("localhost:7946", Some("[::1]:7946"), true),
            ("node1:7946", Some("127.0.1.1:7946"), false),
            ("Node1.example:7946", Some("127.0.1.1:7946"), false),
            ("node2:7946", Some("10.0.0.2:7946"), false),
            ("node2:7946", None, false),
        ];
        for (seed, target, expected) in cases {
            let targets = Vec::from_iter(target.map(|target| target.parse().unwrap()));
            let means = means_loopback(&seed.parse().unwrap(), &targets, Some("node1"));
            assert_eq!(means, expected, "{seed}");
        }
    }
}
