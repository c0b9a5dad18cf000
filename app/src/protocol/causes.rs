//! [`Causes`]: gives each run of one command the same keys for its deliveries and activities.
//!
//! A database can lose a commit whose deliveries were already made. The command then runs again.
//! Each command has a [`CauseId`] that outlasts such a loss, and each effect gets a hash of that ID.
//! A message or a timer stores its hash as the ID of its own command, so a whole chain of lost
//! commands repeats its keys. Sequence numbers alone would not do, because a loss reuses them.
//!
//! Two releases must derive the same keys, so the hashed parts cannot change.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;

use super::{ActivityStage, ActivityTimer, CauseId, Origin, fingerprint, hash};

impl CauseId {
    /// Identifies a step of the activity with this key.
    pub(crate) fn of_step(key: u128, name: &str) -> Self {
        Self::of_key(key).with(b"step", name.as_bytes())
    }

    /// Identifies the command for this outcome of an activity or a request.
    pub(crate) fn of_outcome(key: u128, outcome: ActivityStage) -> Self {
        Self::of_key(key).with(b"outcome", outcome.name().as_bytes())
    }
}

/// Returns the start of the window in which an idempotency key is used, as a Unix time.
///
/// A key that has expired starts a new command, which must not repeat the keys of the first one. A
/// window is as long as the retention, so those two never share one. Each key has its own windows.
///
/// A retry after a lost commit can fall into the next window. Without a record, the owner cannot
/// tell it from a new use, so only the caller can rule that out.
pub(crate) fn key_window(key: &str, retention: Duration, now_ms: u64) -> u64 {
    let length = u64::try_from(retention.as_millis()).unwrap_or(u64::MAX);
    let shifted = now_ms + u64::from(hash("window", key));
    shifted - shifted % length.max(1)
}

/// The source of the IDs for the effects of one command.
#[derive(Default)]
pub(crate) struct Causes {
    /// `None` if the command cannot run again.
    own: Option<CauseId>,
    /// A command with an idempotency key. It becomes part of `own` at the first effect.
    command: Option<Bytes>,
    /// The number of effects for each target, by the lower half of the first one's ID.
    counts: BTreeMap<u64, u64>,
}

impl Causes {
    pub(crate) fn new(own: Option<CauseId>) -> Self {
        Self {
            own,
            ..Self::default()
        }
    }

    /// `entity` has the names of the app and of the entity type, and the entity's key.
    pub(crate) fn of(origin: &Origin, entity: [&str; 3], command: &Bytes) -> Self {
        Self::new(match origin {
            Origin::Call { key, window, .. } => {
                let [app, entity_type, entity_key] = entity.map(str::as_bytes);
                let window = window.to_be_bytes();
                let parts = [app, entity_type, entity_key, key.as_bytes(), &window];
                return Self {
                    command: Some(command.clone()),
                    ..Self::new(Some(CauseId::of_parts(&parts)))
                };
            }
            Origin::Attempt(attempt) => Some(CauseId(attempt.id.caller, attempt.id.number)),
            Origin::Message(sent) | Origin::Pipelined(sent, _) => sent.cause,
            Origin::Tick(tick) => tick.cause,
            Origin::Timer {
                name,
                is_result,
                cause,
                ..
            } => ActivityTimer::parse(name).map_or(*cause, |timer| {
                Some(CauseId::of_outcome(timer.key, timer.outcome(*is_result)))
            }),
            Origin::Report { .. } | Origin::Declared { .. } => None,
        })
    }

    /// Returns the ID of the next effect of this kind and target.
    ///
    /// It does not depend on the effect's content, which can have a time or a random number, nor on
    /// the effects for other targets, which another run may add or omit.
    pub(crate) fn next(&mut self, kind: &[u8], target: &str) -> Option<CauseId> {
        let own = self.own.as_mut()?;
        if let Some(command) = self.command.take() {
            *own = own.with(b"command", &fingerprint(&command));
        }
        let first = own.with(kind, target.as_bytes());
        let count = self.counts.entry(first.1).or_default();
        *count += 1;
        Some(match *count {
            1 => first,
            count => first.with(b"next", &count.to_be_bytes()),
        })
    }
}
