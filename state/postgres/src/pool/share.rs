//! [`Share`]: keeps one blocked user from taking all connections of a pool.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, OnceLock};

use tokio::sync::Semaphore;

use super::{Connection, Pool, PoolError};

/// One user's access to a pool. Unless it is the only user, it leaves one connection to the others.
pub struct Share {
    pool: Pool,
    permits: OnceLock<Arc<Semaphore>>,
}

impl Share {
    pub(super) fn new(pool: Pool) -> Self {
        Self {
            pool,
            permits: OnceLock::new(),
        }
    }

    /// Returns the whole pool.
    pub fn pool(&self) -> &Pool {
        &self.pool
    }

    /// Takes a connection, and waits for as long as all are in use. An error names the server.
    pub async fn get(&self) -> Result<Connection, PoolError> {
        let permits = self.permits.get_or_init(|| {
            let has_others = self.pool.connector().users.load(Relaxed) > 1;
            let connections = self.pool.0.status().max_size - usize::from(has_others);
            Arc::new(Semaphore::new(connections.max(1)))
        });
        let permit = permits.clone().acquire_owned().await;

        let mut connection = self.pool.take_or_open().await.map_err(|error| {
            let place = self.pool.address().place();
            PoolError::Unready(format!("failed to connect to {place}: {error}"))
        })?;
        connection.permit = Some(permit.expect("the semaphore is never closed"));
        Ok(connection)
    }
}
