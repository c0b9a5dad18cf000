//! A service on Treewarden that sells what is in its stock.
//!
//! | file | subject |
//! |---|---|
//! | `lib` | what can be set, and the tree |
//! | `stock` | the actor that has the stock |
//! | `http` | requests and answers |
//! | `main` | the process: its arguments, its log, its end |

pub mod http;
pub mod stock;

use std::{env, net::SocketAddr, time::Duration};

use serde::{Deserialize, Serialize};
use treewarden::{
    config::{self, Config},
    operate::{self, Listen, Operate},
    prelude::*,
};

/// In logs, metrics, and the paths of the tree.
pub const NAME: &str = env!("CARGO_PKG_NAME");

/// What can be set, beside the limits of the tree: see `settings.toml`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Settings {
    /// Where requests come in.
    pub listen: SocketAddr,
    /// Where metrics and health are asked for. The page for people is at the next port, on this machine alone.
    pub operate: SocketAddr,
    /// How long it goes on serving after SIGTERM: longer than a load balancer takes to notice.
    #[serde(with = "config::time")]
    pub notice: Duration,
    /// What is logged.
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

/// Children start in this order, and stop in reverse: the server leaves first, without breaking a connection.
pub fn tree(config: &Config<Settings>, system: &System) -> Supervisor {
    let edge = Operate::attach(system).edge(NAME).notice(config.notice);
    let server = edge.using("stock");
    let mut operate = Listen::from(config.operate);
    // The token is not a setting, because `--show` prints those. The CLI reads the same variable.
    if let Some(token) = env::var_os("TREEWARDEN_TOKEN") {
        operate = operate.token(token.to_string_lossy()).require_token();
    }
    Supervisor::one_for_one(NAME)
        .intensity(10, Duration::from_secs(10))
        .child(operate::child(operate))
        .child(stock::child())
        .child(server.child("http", config.listen, async |_, stock| {
            Ok(http::routes(stock))
        }))
        .configured(config)
}
