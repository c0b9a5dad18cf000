//! [`Pool`]: the connections of read models.
//!
//! It is separate from the pool of the stores, so that a slow read model cannot delay a commit.

use deadpool::managed::{self, Manager, Metrics, Object, PoolError, RecycleError, RecycleResult};
use tokio_postgres::Client;
use treewarden_postgres::{Address, ConnectError};
use treewarden_runtime::Failure;

pub(crate) type Connection = Object<Connector>;

#[derive(Clone)]
pub(crate) struct Pool(managed::Pool<Connector>);

pub(crate) struct Connector(Address);

impl Pool {
    pub(crate) fn new(address: Address, connections: usize) -> Self {
        let pool = managed::Pool::builder(Connector(address)).max_size(connections);
        Self(pool.build().expect("only timeouts need a runtime"))
    }

    pub(crate) fn address(&self) -> &Address {
        &self.0.manager().0
    }

    pub(crate) async fn get(&self) -> Result<Connection, Failure> {
        self.0.get().await.map_err(|error| {
            let place = self.address().place();
            let cause = match error {
                PoolError::Backend(error) => error.to_string(),
                other => other.to_string(),
            };
            Failure::msg(format!("failed to connect to {place}: {cause}"))
        })
    }
}

impl Manager for Connector {
    type Type = Client;
    type Error = ConnectError;

    async fn create(&self) -> Result<Client, ConnectError> {
        self.0.connect().await
    }

    async fn recycle(&self, client: &mut Client, _: &Metrics) -> RecycleResult<ConnectError> {
        if client.is_closed() {
            Err(RecycleError::message("the connection is closed"))
        } else {
            Ok(())
        }
    }
}
