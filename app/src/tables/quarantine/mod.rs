//! Quarantines work that keeps killing its process, for example by overflowing the stack.
//!
//! Work becomes a [`Suspect`] in two ways. An [aborting](abort) process records what it was
//! running. A process that is killed records nothing, so the next owner of a range records the work
//! that it inherits before it runs it. Such a recorded run is a [trial]. A record that is still
//! there when the range is opened again counts as a crash.
//!
//! A node also warns its peers of work that makes it [grow](growth) quickly.
//!
//! Suspects with a crash take [turns](turn), so that the next crash counts against only one of
//! them, and happens only while the cluster can lose a node.

mod abort;

mod growth;
#[cfg(target_os = "linux")]
mod signal;

mod trial;
mod turn;

use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::now_ms;

pub(crate) use self::abort::{is_watching, record_aborts, watched};
pub(crate) use self::growth::start_warning_peers;
pub(crate) use self::trial::{Evidence, Verdict};
use super::Drain;
use crate::base::Range;
use crate::node::{Agreement, Shared};
use crate::protocol::Suspect;

const LONG_TURN_SHARES: u32 = 1 << 24;

/// The state of one process.
pub(crate) struct Quarantine {
    shared: Weak<Shared>,
    drain: Arc<Drain>,
    /// The setting `suspects_wait`.
    all_wait: bool,
    is_aborting: tokio::sync::watch::Sender<bool>,
    turn: Arc<tokio::sync::Mutex<()>>,
    /// The runs of activities with excused crashes share it, and a last run takes all of it.
    long_turn: Arc<tokio::sync::Semaphore>,
    /// The target of the suspect that has the turn.
    turn_of: Mutex<Weak<String>>,
    /// The targets of the suspects that still run after a short turn, each with the time at which a
    /// full turn would end.
    overruns: Mutex<Vec<(Weak<String>, Instant)>>,
    agreement: Arc<dyn Agreement>,
    short_turn: Duration,
}

impl Quarantine {
    pub(crate) fn new(shared: &Arc<Shared>, drain: Arc<Drain>, all_wait: bool) -> Arc<Self> {
        Arc::new(Self {
            shared: Arc::downgrade(shared),
            drain,
            all_wait,
            is_aborting: Default::default(),
            turn: Arc::default(),
            long_turn: Arc::new(tokio::sync::Semaphore::new(LONG_TURN_SHARES as usize)),
            turn_of: Mutex::default(),
            overruns: Mutex::default(),
            agreement: shared.agreement.clone(),
            short_turn: shared.profile.short_turn,
        })
    }

    fn is_aborting(&self) -> bool {
        *self.is_aborting.borrow()
    }

    async fn aborting(&self) {
        drop(
            self.is_aborting
                .subscribe()
                .wait_for(|is_aborting| *is_aborting)
                .await,
        );
    }

    fn has_turn(&self, target: &str) -> bool {
        self.turn_of
            .locked()
            .upgrade()
            .is_some_and(|owner| *owner == target)
    }

    /// Updates the suspects that a new owner has read from the store of a range.
    pub(crate) fn complete(&self, range: Range, suspects: &mut Vec<Suspect>) {
        suspects.retain(|suspect| !suspect.has_expired(now_ms()));
        for announced in self.agreement.take_announced(range) {
            announced.merge_into(suspects);
        }
        for suspect in suspects.iter().filter(|suspect| suspect.is_quarantined()) {
            tracing::error!(
                target: "treewarden::app",
                id = suspect.subject.id(range), what = %suspect.subject, crashes = suspect.crashes,
                "work that keeps killing its process is quarantined; deploy a fix and release it"
            );
        }
    }
}
