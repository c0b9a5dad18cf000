//! All that the higher layers know about their deployment: its [`Agreement`] and its [`Profile`].

use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::{AskError, Failure};

use super::Shared;
use crate::base::{Layout, Range};
use crate::protocol::Suspect;

/// What the processes of an app must agree on. A single process agrees with itself.
pub(crate) trait Agreement: Send + Sync {
    /// Names the owner of a range for an operator.
    fn owner(&self, range: Range) -> String;

    /// Waits until a node that owns the range now or later is lost, and has been replaced.
    fn failover(&self, _range: Range) -> BoxFuture<'static, ()> {
        Box::pin(std::future::pending())
    }

    /// Waits until no evicted owner can still make outside calls for a range whose store is open
    /// here. Work that the store does not fence must wait for this.
    fn until_exclusive(&self, _range: Range) -> BoxFuture<'static, ()> {
        Box::pin(std::future::ready(()))
    }

    /// Waits until it is certain that no other process had replaced this one at the `arrival` of a
    /// request, whose reply is then current. Returns `None` if that is already certain.
    ///
    /// In a cluster, each owner checks its session instead.
    fn confirm_reply(
        &self,
        _arrival: Instant,
        _deadline: Instant,
    ) -> Option<BoxFuture<'static, Result<(), AskError>>> {
        None
    }

    /// Returns whether a range without an owner can still get one that this process reaches.
    fn expects_owners(&self) -> bool {
        false
    }

    /// Raises the format level, or describes the nodes that prevent that, apart from `ignored`.
    fn upgrade_formats<'a>(
        &'a self,
        shared: &'a Shared,
        ignored: &'a [&str],
    ) -> BoxFuture<'a, Result<Option<String>, Failure>>;

    /// Returns the turn to run a suspect, with its lease if it needs one, or the reason to wait.
    fn take_turn(&self) -> BoxFuture<'_, Result<Option<Token>, String>> {
        Box::pin(async { Ok(None) })
    }

    fn end_turn(&self, _lease: Token) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }

    /// Sends a suspect to all peers. One that does not get it relies on the store.
    fn announce<'a>(&'a self, _range: Range, _suspect: &'a Suspect) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }

    /// Takes the suspects that peers have recently announced for a range.
    fn take_announced(&self, _range: Range) -> Vec<Suspect> {
        Vec::new()
    }
}

/// The longest time for which one suspect keeps the others waiting.
pub(crate) const TURN_MAX: Duration = Duration::from_secs(30);
pub(crate) const AGREEMENT_TIMEOUT: Duration = Duration::from_secs(5);
pub(crate) const TAKEN: &str = "another suspect has its turn";

/// The settings that a deployment selects.
#[derive(Clone, Copy)]
pub(crate) struct Profile {
    pub(crate) layout: Layout,
    /// Whether the `done` events of messages may wait. A crash then leaves more suspects.
    pub(crate) defers_done: bool,
    /// Whether a stop records the outside calls that it cancels, for the next owner.
    pub(crate) records_cancelled_calls: bool,
    /// Whether an activity's `cluster_concurrency` needs leases, besides the slots of the process.
    pub(crate) leases_slots: bool,
    /// How long a suspect with a single crash runs alone.
    pub(crate) short_turn: Duration,
    /// Whether a saturated runtime limits new requests, because it could lose its session.
    pub(crate) limits_admission: bool,
    /// Whether a stop handles all accepted commands, because no other process takes them over.
    pub(crate) drains_commands: bool,
    /// Whether calls without an idempotency key are repeated, because a caller can outlive an owner.
    pub(crate) repeats_calls: bool,
}
