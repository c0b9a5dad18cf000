//! A Treewarden service whose rooms are spread over a cluster of identical nodes.
//!
//! | file | subject |
//! |---|---|
//! | `lib` | the settings and the supervision tree |
//! | `room` | the actor of one room |
//! | `http` | the HTTP API |
//! | `main` | logging, the node and shutdown |

pub mod http;
pub mod room;

use std::{collections::HashMap, ffi::OsString, net::SocketAddr, sync::Arc, time::Duration};

use treewarden::{
    cluster::Node,
    keyed::Keyed,
    operate::{self, Operate},
    prelude::*,
};

use crate::room::Room;

/// The name of the service in logs, metrics and actor paths, and the name of its cluster.
pub const NAME: &str = env!("CARGO_PKG_NAME");

/// How long a room stays in memory without a call.
const ROOM_IDLE_MAX: Duration = Duration::from_secs(600);

/// How long the server keeps serving after SIGTERM. A load balancer must notice within this time.
const NOTICE: Duration = Duration::from_secs(5);

/// The settings of the service, in addition to those of its node.
pub struct Settings {
    /// The address of the HTTP server.
    pub listen: SocketAddr,
    /// The address of the metrics and health probes. The dashboard uses the next port, on loopback.
    pub operate: SocketAddr,
    /// The log level filter.
    pub log: String,
}

impl Settings {
    /// Removes the settings from `variables`. The node warns about each one that it does not know.
    pub fn take_from(variables: &mut HashMap<OsString, OsString>) -> Result<Self, Failure> {
        let mut take = |name: &str| {
            let value = variables.remove(&OsString::from(name))?;
            Some(value.to_string_lossy().into_owned())
        };
        let mut address = |name: &str, default: &str| {
            let text = take(name).unwrap_or_else(|| default.to_owned());
            let address = operate::address::parse(&text);
            address.map_err(|error| Failure::permanent(format!("{name}: {error}")))
        };
        Ok(Self {
            listen: address("TREEWARDEN__LISTEN", "127.0.0.1:8080")?,
            operate: address("TREEWARDEN__OPERATE", "127.0.0.1:9464")?,
            log: take("TREEWARDEN__LOG").unwrap_or_else(|| "info".to_owned()),
        })
    }
}

/// Children start in this order, and stop in reverse: the server stops first, and the rooms then
/// move to the other nodes.
pub fn tree(settings: &Settings, node: &Arc<Node>) -> Supervisor {
    let rooms = Keyed::new("room", node, |_name| async { Ok(Room::default()) });
    let routes = http::routes(rooms.handle());

    // No load balancer reaches a server on loopback.
    let is_local = settings.listen.ip().is_loopback();
    let edge = Operate::attach(node.system()).edge(NAME);
    let edge = edge.notice(if is_local { Duration::ZERO } else { NOTICE });

    Supervisor::one_for_one(NAME)
        .intensity(10, Duration::from_secs(10))
        .child(operate::child(settings.operate))
        .child(rooms.idle_timeout(ROOM_IDLE_MAX))
        .child(edge.child("http", settings.listen, move |_| {
            std::future::ready(Ok(routes.clone()))
        }))
}
