//! Faults between replicas and their database.
//!
//! Each node reaches PostgreSQL through its own proxy, which knows where a statement ends. The seed
//! chooses the faults, and also the surroundings: a pooler, the latency and an old snapshot. The
//! app has two exports and an SQL inbox, so every user of the connection layer takes part.
//! All replicas but one have `fast_failover`.
//!
//! | file | subject |
//! |---|---|
//! | `statement` | the boundaries and kinds of statements |
//! | `rules` | the fault of each statement |
//! | `proxy` | the sockets |
//! | `faults` | the faults, some of which are never repaired |
//! | `checks` | what must hold during a fault |

mod checks;
pub(super) mod faults;
mod proxy;
mod rules;
mod statement;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use treewarden_test_support::pooler::Pooler;
use treewarden_test_support::postgres::OpenTransaction;

use self::proxy::Proxy;
use self::rules::Rules;
use super::database::server;
use super::driver::{Driver, NODES_MAX};
use super::protocol::TARGET_URL;

const LATENCIES_MS: [u64; 3] = [0, 2, 10];
/// The pooler must not be what bounds the connections.
const POOLER_CONNECTIONS: usize = 80;

/// Everything between the nodes and the database.
pub(super) struct Wire {
    proxies: Vec<Arc<Proxy>>,
    pooler: Option<Pooler>,
    /// The only node without the setting `fast_failover`.
    node_without_eviction: usize,
    _snapshot: Option<OpenTransaction>,
    /// The number of messages that were committed to the inbox. Each has its number as its value.
    sent: u64,
}

impl Driver {
    /// Puts proxies between the nodes and their database. Call it before the nodes start.
    ///
    /// # Errors
    ///
    /// Fails if a proxy cannot listen, or if the seed needs PgBouncer and it is not installed.
    pub fn insert_wire(&mut self) -> io::Result<()> {
        let has_pooler = self.random.one_in(3);
        let has_snapshot = self.random.one_in(2);
        let latency = Duration::from_millis(LATENCIES_MS[self.random.below(LATENCIES_MS.len())]);
        self.note(&format!(
            "pooler: {has_pooler}, old snapshot: {has_snapshot}, latency: {latency:?}"
        ));

        let database = server(self);
        let pooler = has_pooler.then(|| {
            Pooler::with_connections(database, "trusted", POOLER_CONNECTIONS)
                .ok_or_else(|| io::Error::other("install PgBouncer"))
        });
        let pooler = pooler.transpose()?;
        let upstream = pooler.as_ref().map_or(database.port, |pooler| pooler.port);
        let snapshot = has_snapshot.then(|| database.begin("DO $$ BEGIN PERFORM 1; END $$"));

        let proxies = (0..NODES_MAX)
            .map(|_| Proxy::start(upstream, Rules::new(latency, self.random.next_u64())))
            .collect::<io::Result<_>>()?;
        self.wire = Some(Wire {
            proxies,
            pooler,
            node_without_eviction: self.random.below(self.nodes().len()),
            _snapshot: snapshot,
            sent: 0,
        });
        self.subcommand = "app-sql";
        Ok(())
    }

    /// Returns the variables that send a node through its proxy, if there is one.
    pub(super) fn wire_variables(&self, node: usize) -> Vec<String> {
        let Some(wire) = &self.wire else {
            return Vec::new();
        };

        // The names tell the checks whose connections they see.
        let url = server(self).trusted_url_at(wire.proxies[node].port);
        let mut variables = vec![
            format!("TREEWARDEN__DATABASE_URL={url}&application_name=stores-{node}"),
            format!("{TARGET_URL}={url}&application_name=target-{node}"),
        ];

        if node != wire.node_without_eviction {
            variables.push("TREEWARDEN__FAST_FAILOVER=true".into());
        }
        variables
    }

    fn wire(&mut self) -> &mut Wire {
        self.wire.as_mut().expect("the fault needs --wire")
    }
}
