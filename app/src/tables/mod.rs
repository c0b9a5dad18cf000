//! The state of each range that this process owns.
//!
//! A command's effects are appended to journals of its entity's range, in the transaction of its
//! events. A table in memory [follows](followed) each journal. Nothing depends on a store's
//! identity or log positions: a message is identified by its range and its sequence number.
//!
//! | Journal of a range | Table |
//! |---|---|
//! | `messages`, `timers`, `outbox/NAME`, `activity/NAME` | a [`queue`] with its scheduler |
//! | `timer/...`, `timer-lanes@2` | none: the [`disk_timers`] |
//! | `received` | [`receipts`] |
//! | `idempotency`, `key-digests`, `key-ages` | [`keys`] |
//! | `calls` | [`calls`] |
//! | `commands/...` | none: the histories of entities |
//! | `holds` | [`holds`]: pauses, [`quarantine`] and handovers |

mod calls;
mod channels;
pub(crate) mod damage;
mod disk_timers;
mod drain;
pub(crate) mod followed;
mod holds;
mod keys;
pub(crate) mod maintenance;
mod messaging;
mod purge;
mod quarantine;
mod queue;
mod range;
mod receipts;
mod schedules;
mod watchers;

use std::sync::Arc;

use treewarden_persistence::Store;

pub(crate) use self::{
    calls::*, channels::*, disk_timers::*, drain::*, followed::*, holds::*, keys::*, messaging::*,
    quarantine::*, queue::*, range::*, receipts::*, schedules::*, watchers::*,
};
use crate::base::DELAY_MAX;
use crate::deployment::{StartOrder, Wiring};
use crate::protocol::VERDICT;

/// Adds the tables to an app, with the children that drain them and that receive suspects.
pub(crate) fn install(wiring: &mut Wiring, messaging: &Arc<Messaging>) {
    wiring.provide(messaging.clone());
    wiring.provide(Arc::<Watchers>::default());
    let weak = Arc::downgrade(messaging);
    let unmigrated = move |store: &Store| {
        weak.upgrade()
            .map_or(0, |messaging| messaging.unmigrated_timers(store))
    };
    wiring
        .shared
        .formats
        .add_step("timers to move to disk", unmigrated);
    serve_range(wiring, VERDICT, |_, state, verdict: Verdict| async move {
        state.holds.change(|holds| holds.apply(&verdict));
        state.holds.save().await
    });
    keys::renewal::serve(wiring);
    if let Some(child) = wiring.deployment.suspects_child(start_warning_peers) {
        wiring.add_child(StartOrder::Suspects, child);
    }
    let timeout = wiring.config.settings.drain_timeout.min(DELAY_MAX);
    wiring.add_child(StartOrder::Outboxes, messaging.drain.clone().child(timeout));
}
