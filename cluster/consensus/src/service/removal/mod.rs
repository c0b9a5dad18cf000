//! Removes a node from a cluster permanently, or replaces it: its voter, replicas and ranges.
//!
//! The volume controller and the shard coordinator move the work of a node that is drained or lost.
//! A removal checks that they can do so, changes the voters, and waits for the result. It stores
//! nothing and skips the steps that are done, so an operator can repeat it on any voter.

mod actions;
mod rules;

use std::sync::{Arc, Mutex};

use futures_util::future::BoxFuture;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::State;

pub(super) use self::actions::register;
use super::client::locate;
use super::handle::Consensus;

/// The node to remove, and its replacement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Removal {
    /// The name of the node to remove.
    pub old: String,
    /// The name of the replacement. It equals `old` if that node has a new disk.
    pub new: Option<String>,
}

impl Removal {
    /// Returns whether the node stays, and only its lost disk is replaced.
    #[must_use]
    pub fn is_new_disk(&self) -> bool {
        self.new.as_ref() == Some(&self.old)
    }
}

/// A description of the work that the old node still has, or the reason why that work cannot move.
pub type Remaining = Result<Option<String>, String>;

type Inspect = dyn Fn(Removal) -> BoxFuture<'static, Remaining> + Send + Sync;

#[derive(Default)]
pub(crate) struct Removals {
    components: Mutex<Vec<Arc<Inspect>>>,
    latest: Mutex<Option<actions::Run>>,
}

/// Makes removals wait for the work of a component, for as long as the component exists.
pub fn wait_for<C: Send + Sync + 'static, F: Future<Output = Remaining> + Send + 'static>(
    consensus: &Consensus,
    component: &Arc<C>,
    inspect: fn(Arc<C>, Removal) -> F,
) {
    let component = Arc::downgrade(component);
    let mut components = consensus.inner.removals.components.locked();
    components.push(Arc::new(move |removal| match component.upgrade() {
        Some(component) => Box::pin(inspect(component, removal)),
        None => Box::pin(async { Ok(None) }),
    }));
}

#[derive(Clone, Debug)]
enum Progress {
    Waiting(String),
    Done(String),
    Failed(String),
}

/// A removal on the node that carries it out.
struct Removing<'a> {
    consensus: &'a Consensus,
    removal: &'a Removal,
}

impl Removing<'_> {
    /// Returns whether the node that carries out the removal is the one to leave.
    fn is_leaving(&self) -> bool {
        self.me() == self.removal.old && !self.removal.is_new_disk()
    }

    fn me(&self) -> String {
        self.consensus.inner.node.id().name.to_string()
    }

    fn is_running(&self, name: &str) -> bool {
        name == self.me() || locate(&self.consensus.inner.node, name).is_ok()
    }

    fn check_members(&self) -> Result<(), String> {
        let Removal { old, new } = self.removal;
        if let Some(new) = new.as_ref().filter(|new| !self.is_running(new)) {
            return Err(format!(
                "{new} is not a running member; start it with an empty data directory, then retry"
            ));
        }
        if self.is_running(old) && !self.is_leaving() && !self.removal.is_new_disk() {
            return Err(format!(
                "{old} is running; send this command to its own dashboard, so that it hands over \
                 its work"
            ));
        }
        Ok(())
    }

    async fn remaining(&self) -> Result<Vec<String>, String> {
        let components = self.consensus.inner.removals.components.locked().clone();
        let mut remaining = Vec::new();
        for inspect in components {
            remaining.extend(inspect(self.removal.clone()).await?);
        }
        Ok(remaining)
    }

    async fn voters(&self) -> Result<rules::Voters, String> {
        let report = self.consensus.report().await;
        rules::Voters::of(&report.map_err(|error| error.to_string())?)
    }

    /// Returns the reason why the removal cannot finish. It changes nothing.
    async fn check(&self) -> Result<(), String> {
        self.check_members()?;
        let has_vote = self.voters().await?.must_change(self.removal, &self.me())?;
        if has_vote {
            self.consensus.newcomer(self.removal.new.as_deref()).await?;
        }

        // The removal of a misspelled name would have nothing to do, and would report success.
        let old = &self.removal.old;
        let has_work = !self.remaining().await?.is_empty();
        let is_member = *old == self.me() || self.consensus.inner.node.member(old).is_some();
        if has_vote || has_work || is_member {
            Ok(())
        } else {
            Err(format!(
                "{old:?} is not a member, and has no voter, replica or range; check the name"
            ))
        }
    }

    /// Makes the other nodes take over the work of the old one.
    async fn start(&self) -> Result<(), String> {
        let node = &self.consensus.inner.node;
        let started = match node.member(&self.removal.old) {
            _ if self.is_leaving() => match node.cordon("being removed").await {
                Ok(()) => {
                    node.agent()
                        .change_metadata(|metadata| metadata.health_percent = 0)
                        .await
                }
                failed => failed,
            },
            Some(old) if old.state == State::Unreachable => node.agent().down(&old.id.name).await,
            _ => Ok(()),
        };
        started.map_err(|error| error.to_string())
    }

    /// Takes the next step. An error may be temporary, so the caller tries again, whereas
    /// [`Progress::Failed`] ends the removal.
    async fn advance(&self) -> Result<Progress, String> {
        let node = &self.consensus.inner.node;
        // `start` has drained a node that removes itself. An operator cancels the removal by
        // returning the node to service.
        if self.is_leaving() && !node.agent().metadata().is_draining() {
            return Ok(Progress::Failed("the node was returned to service".into()));
        }

        // This is checked in each step, because the old node may return or the new one may fail.
        if let Err(why) = self.check_members() {
            return Ok(Progress::Failed(why));
        }

        // An error in `remaining` is returned only at the end, so that it does not delay the
        // replacement of a lost voter.
        let remaining = self.remaining().await;
        let voters = self.voters().await?;

        // A lost voter is replaced first, because the cluster tolerates fewer failures without it.
        // A running one goes last, so that the operator can cancel the removal until then.
        let is_due = !self.is_leaving() || remaining.as_ref().is_ok_and(Vec::is_empty);
        if is_due && voters.must_change(self.removal, &self.me())? {
            let new = self.consensus.newcomer(self.removal.new.as_deref()).await?;

            // If the leaving node leads, it first transfers the leadership, so that the next leader
            // makes the change. On a follower, this does nothing.
            if let Some(voter) = self.consensus.voter().filter(|_| self.is_leaving()) {
                voter.engine.hand_over().await;
            }
            self.consensus
                .change_voters(Some(self.removal.old.clone()), new)
                .await?;

            // A leaving node gets here only without remaining work, so its removal is done. Any
            // other removal inspects the work again in the next step.
            if !self.is_leaving() {
                return Ok(Progress::Waiting("the voters have changed".into()));
            }
        }

        Ok(match remaining?.join("; ") {
            work if !work.is_empty() => Progress::Waiting(work),
            _ => Progress::Done(voters.summary(self.removal, &self.consensus.inner.voters)),
        })
    }
}
