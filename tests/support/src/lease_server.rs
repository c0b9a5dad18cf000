//! An in-memory lease provider with the faults of a real server.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::lease::{Lease, LeaseError, LeaseFuture, Token};
use treewarden_base::sync::MutexExt;

/// A way in which the server fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// It refuses connections.
    Unavailable,
    /// It ignores requests, and never responds.
    Hangs,
    /// It executes each request after this delay.
    Slow(Duration),
    /// It does not renew leases, and does not report that.
    LosesAnswers,
}

#[derive(Debug)]
struct Grant {
    owner: String,
    token: Token,
    until: Instant,
}

#[derive(Debug, Default)]
struct State {
    last: u64,
    grants: HashMap<String, Grant>,
}

/// An in-memory lease provider.
#[derive(Debug, Default)]
pub struct Server {
    state: Mutex<State>,
    fault: Mutex<Option<Fault>>,
}

impl Server {
    /// Creates a healthy server without leases.
    pub fn new() -> Arc<Self> {
        Arc::default()
    }

    /// Injects a fault, or removes it.
    pub fn set(&self, fault: Option<Fault>) {
        *self.fault.locked() = fault;
    }

    /// Frees all leases, as a restore would.
    pub fn forget(&self) {
        self.state.locked().grants.clear();
    }

    async fn fail(&self) -> Result<(), LeaseError> {
        let fault = *self.fault.locked();
        match fault {
            None => Ok(()),
            Some(Fault::Unavailable) => Err(LeaseError::Unavailable {
                why: "it refuses connections".into(),
            }),
            Some(Fault::Hangs) => std::future::pending().await,
            Some(Fault::Slow(delay)) => {
                sleep(delay).await;
                Ok(())
            }
            Some(Fault::LosesAnswers) => Err(LeaseError::Unknown {
                why: "the answer was lost".into(),
            }),
        }
    }

    fn grant(&self, name: &str, owner: &str, ttl: Duration) -> Result<Token, LeaseError> {
        let mut state = self.state.locked();
        let now = Instant::now();
        let until = now + ttl;
        if let Some(grant) = state.grants.get_mut(name).filter(|grant| grant.until > now) {
            if grant.owner != owner {
                return Err(LeaseError::Held);
            }
            grant.until = until;
            return Ok(grant.token);
        }
        state.last += 1;
        let token = Token(state.last);
        let owner = owner.to_owned();
        let grant = Grant {
            owner,
            token,
            until,
        };
        state.grants.insert(name.to_owned(), grant);
        Ok(token)
    }
}

impl Lease for Server {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        Box::pin(async move {
            self.fail().await?;
            self.grant(name, owner, ttl)
        })
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        Box::pin(async move {
            self.fail().await?;
            let mut state = self.state.locked();
            let is_his = |grant: &Grant| grant.owner == owner && grant.token == token;
            if state.grants.get(name).is_some_and(is_his) {
                state.grants.remove(name);
            }
            Ok(())
        })
    }
}
