//! A Treewarden service that sells items from a stock.
//!
//! | file | subject |
//! |---|---|
//! | `lib` | the configuration and the supervision tree |
//! | `stock` | the actor that owns the stock |
//! | `http` | the HTTP API |
//! | `main` | arguments, logging and shutdown |

pub mod http;
pub mod stock;

use std::{net::SocketAddr, time::Duration};

use serde::{Deserialize, Serialize};
use treewarden::{
    config::{self, Config},
    operate::{self, Operate},
    prelude::*,
};

/// The name of the service in logs, metrics and actor paths.
pub const NAME: &str = env!("CARGO_PKG_NAME");

/// The configuration of the service, in addition to that of its tree. See `settings.toml`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Settings {
    /// The address of the HTTP server.
    #[serde(with = "treewarden::operate::address")]
    pub listen: SocketAddr,
    /// The address of the metrics and health probes. The dashboard uses the next port, on loopback.
    #[serde(with = "treewarden::operate::address")]
    pub operate: SocketAddr,
    /// How long the server keeps serving after SIGTERM. A load balancer must notice within this
    /// time.
    #[serde(with = "config::time")]
    pub notice: Duration,
    /// The log level filter.
    pub log: String,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            listen: ([127, 0, 0, 1], 8080).into(),
            operate: ([127, 0, 0, 1], 9464).into(),
            notice: Duration::from_secs(5),
            log: "info".into(),
        }
    }
}

/// Children start in this order, and stop in reverse: the server stops first, without breaking a
/// connection.
pub fn tree(config: &Config<Settings>, system: &System) -> Supervisor {
    let edge = Operate::attach(system).edge(NAME).notice(config.notice);
    let server = edge.using("stock");
    Supervisor::one_for_one(NAME)
        .intensity(10, Duration::from_secs(10))
        .child(operate::child(config.operate))
        .child(stock::child())
        .child(server.child("http", config.listen, async |_, stock| {
            Ok(http::routes(stock))
        }))
        .configured(config)
}
