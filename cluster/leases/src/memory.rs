//! In-process leases, for tests and single processes.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::clock::wall_clock;
use treewarden_base::lease::{Lease, LeaseError, LeaseFuture, Token};
use treewarden_base::sync::MutexExt;

use crate::limits;

/// Expired leases are removed once the table has at least this many entries.
const CLEAN_MIN: usize = 64;

/// An in-memory lease provider. Its clones share the same leases.
///
/// It uses tokio's clock, which a test can pause and advance. Fencing tokens start at the
/// wall-clock time in milliseconds, so they also increase across restarts of the process.
///
/// ```
/// # #[tokio::main(flavor = "current_thread")] async fn main() {
/// use std::time::Duration;
/// use treewarden_base::lease::{Lease, LeaseError};
/// use treewarden_leases::memory::Memory;
///
/// let leases = Memory::new();
/// let ttl = Duration::from_secs(10);
/// let token = leases.acquire("billing", "node-1", ttl).await.unwrap();
/// assert_eq!(leases.acquire("billing", "node-2", ttl).await, Err(LeaseError::Held));
///
/// // A test can simulate the loss of a lease.
/// leases.end("billing");
/// assert!(leases.acquire("billing", "node-2", ttl).await.unwrap() > token);
/// # }
/// ```
#[derive(Clone, Default)]
pub struct Memory(Arc<Mutex<Table>>);

#[derive(Debug, Default)]
struct Table {
    last: u64,
    leases: HashMap<String, Granted>,
    clean_at: usize,
    is_away: bool,
}

#[derive(Debug)]
struct Granted {
    owner: String,
    token: Token,
    ends: Instant,
}

impl Memory {
    /// Creates a provider without any leases.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Expires a lease immediately, without notifying its owner.
    pub fn end(&self, name: &str) {
        self.0.locked().leases.remove(name);
    }

    /// Simulates an outage, or ends it.
    ///
    /// During an outage, each request fails with [`LeaseError::Unavailable`], and leases still
    /// expire.
    pub fn set_available(&self, is_available: bool) {
        self.0.locked().is_away = !is_available;
    }

    /// Returns the current owner of a lease and its fencing token.
    #[must_use]
    pub fn owner(&self, name: &str) -> Option<(String, Token)> {
        let table = self.0.locked();
        let granted = table.leases.get(name)?;
        (granted.ends > Instant::now()).then(|| (granted.owner.clone(), granted.token))
    }
}

impl Table {
    fn acquire(&mut self, name: &str, owner: &str, ttl: Duration, now: Instant) -> Option<Token> {
        let ends = now + ttl;
        match self.leases.get_mut(name) {
            Some(granted) if granted.ends > now => {
                if granted.owner != owner {
                    return None;
                }
                granted.ends = granted.ends.max(ends);
                return Some(granted.token);
            }
            _ => {}
        }
        if self.leases.len() >= self.clean_at.max(CLEAN_MIN) {
            self.leases.retain(|_, granted| granted.ends > now);
            self.clean_at = 2 * self.leases.len();
        }
        self.last = (wall_clock().as_millis() as u64).max(self.last + 1);
        let granted = Granted {
            owner: owner.to_owned(),
            token: Token(self.last),
            ends,
        };
        self.leases.insert(name.to_owned(), granted);
        Some(Token(self.last))
    }

    fn check_available(&self) -> Result<(), LeaseError> {
        if self.is_away {
            Err(LeaseError::Unavailable {
                why: "the in-memory provider is simulating an outage".into(),
            })
        } else {
            Ok(())
        }
    }
}

impl Lease for Memory {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        Box::pin(async move {
            limits::check(name, owner, ttl).map_err(|why| LeaseError::Unavailable { why })?;
            let mut table = self.0.locked();
            table.check_available()?;
            let token = table.acquire(name, owner, ttl, Instant::now());
            token.ok_or(LeaseError::Held)
        })
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        Box::pin(async move {
            let mut table = self.0.locked();
            table.check_available()?;
            let is_held = |granted: &Granted| granted.owner == owner && granted.token == token;
            if table.leases.get(name).is_some_and(is_held) {
                table.leases.remove(name);
            }
            Ok(())
        })
    }
}

impl fmt::Debug for Memory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Memory")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn expired_leases_are_removed_from_memory() {
        let leases = Memory::new();
        for name in 0..10 * CLEAN_MIN {
            let name = name.to_string();
            let second = Duration::from_secs(1);
            let taken = leases.acquire(&name, "a", second).await;
            taken.expect("nobody has it");
            tokio::time::advance(Duration::from_millis(100)).await;
        }
        assert!(leases.0.locked().leases.len() <= CLEAN_MIN);
        assert_eq!(leases.owner("0"), None);
    }

    #[tokio::test]
    async fn a_lease_can_be_made_unavailable_and_comes_back() {
        let leases = Memory::new();
        let ttl = Duration::from_secs(60);
        let token = leases.acquire("a", "me", ttl).await.expect("a lease");
        leases.set_available(false);
        let away = leases.acquire("a", "me", ttl).await;
        assert!(matches!(away, Err(LeaseError::Unavailable { .. })));
        leases.set_available(true);
        assert_eq!(leases.acquire("a", "me", ttl).await, Ok(token));
        assert_eq!(leases.owner("a"), Some(("me".into(), token)));
    }
}
