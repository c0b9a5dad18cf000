//! [`Suspect`]: the stored record of work that may have killed its process.

use std::fmt;

use serde::{Deserialize, Serialize};
use treewarden_base::escape::escaped;

use super::{ENTITIES, QueueKind, Record, command_name, fingerprint, hash};
use crate::base::Range;

/// The number of recorded crashes at which work is quarantined. One less suffices after an abort.
const CRASHES_MAX: u32 = 3;
/// This many crashes late in the runs of an activity do not count against it.
const EXCUSED_MAX: u32 = 3;
/// Neither do this many crashes after new progress. A function may save progress that it never uses.
const ADVANCED_MAX: u32 = 16;
/// A suspect that is neither quarantined nor run again is forgotten after a week.
const KEPT_MS: u64 = 7 * 24 * 3600 * 1000;
const RECOVERY: &str = "recovery";

/// The text around the number of events in the name of a batch.
const BATCH_PREFIX: &str = "batch of ";
const BATCH_SUFFIX: &str = " events";

/// Identifies a piece of work in every process and release.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Subject {
    /// `entities/TYPE/KEY`, `outbox/NAME` or `read-model/NAME`.
    pub(crate) target: String,
    pub(crate) work: String,
}

impl Subject {
    /// A command is the same work as a message, as a timer, and in each repetition of a call.
    pub(crate) fn command(entity: &str, command: &[u8]) -> Self {
        let name = command_name(command);
        let digest = fingerprint(command);
        Self::of_entity(entity, format!("command {name} {:x}", digest.slice(..8)))
    }

    /// Returns the work of an outbox call or an activity with this key.
    pub(crate) fn delivery(queue: &str, key: u128) -> Self {
        Self {
            target: queue.into(),
            work: format!("delivery {key:032x}"),
        }
    }

    pub(crate) fn recovery(entity: &str) -> Self {
        Self::of_entity(entity, RECOVERY.into())
    }

    /// Returns the work of a read model's batch with this many events.
    pub(crate) fn batch(events: usize) -> String {
        format!("{BATCH_PREFIX}{events}{BATCH_SUFFIX}")
    }

    /// Returns the number of events, if this is a [batch](Self::batch).
    pub(crate) fn batch_events(&self) -> Option<usize> {
        self.work
            .strip_prefix(BATCH_PREFIX)?
            .strip_suffix(BATCH_SUFFIX)?
            .parse()
            .ok()
    }

    pub(crate) fn is_recovery(&self) -> bool {
        self.work == RECOVERY
    }

    pub(crate) fn is_activity(&self) -> bool {
        QueueKind::Activity.has(&self.target)
    }

    fn of_entity(entity: &str, work: String) -> Self {
        let target = format!("{ENTITIES}{entity}");
        Self { target, work }
    }

    /// Returns the ID that an operator enters.
    pub(crate) fn id(&self, range: Range) -> String {
        format!("{range}-{:08x}", hash(&self.target, &self.work))
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {:?}", escaped(&self.work), self.target)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Suspect {
    pub(crate) subject: Subject,
    /// The recorded runs that have not ended, including a current one.
    pub(crate) crashes: u32,
    /// Whether a process has aborted inside this work.
    pub(crate) has_aborted: bool,
    /// Whether an operator has allowed one more run.
    is_released: bool,
    at_ms: u64,
    /// The recorded runs that have lasted long, and are not among the `crashes`.
    #[serde(default)]
    pub(crate) excused: u32,
    /// The recorded runs that have saved progress, each of which has cleared the other counts.
    #[serde(default)]
    advanced: u32,
}

impl Record for Suspect {
    const NAME: &str = "suspect";
}

impl Suspect {
    /// Returns the record that remains if the next run of `subject` kills the process.
    pub(crate) fn after(subject: &Subject, before: Option<&Self>, now_ms: u64) -> Self {
        Self {
            subject: subject.clone(),
            crashes: before.map_or(0, |before| before.crashes) + 1,
            has_aborted: before.is_some_and(|before| before.has_aborted),
            is_released: false,
            at_ms: now_ms,
            excused: before.map_or(0, |before| before.excused),
            advanced: before.map_or(0, |before| before.advanced),
        }
    }

    /// Returns the record for the rest of a long run, unless a late crash counts against it too.
    pub(crate) fn excuse(&self) -> Option<Self> {
        (self.strikes() == 1 && self.excused < EXCUSED_MAX).then(|| Self {
            crashes: 0,
            excused: self.excused + 1,
            ..self.clone()
        })
    }

    /// Returns the record for the rest of a run that has saved new progress.
    pub(crate) fn advance(&self) -> Option<Self> {
        (!self.has_aborted && self.advanced < ADVANCED_MAX).then(|| Self {
            crashes: 0,
            excused: 0,
            advanced: self.advanced + 1,
            ..self.clone()
        })
    }

    pub(crate) fn is_quarantined(&self) -> bool {
        self.strikes() >= CRASHES_MAX && !self.is_released
    }

    /// Returns whether the next crash would quarantine it.
    pub(crate) fn is_last_chance(&self) -> bool {
        self.strikes() + 1 >= CRASHES_MAX
    }

    fn strikes(&self) -> u32 {
        self.crashes + u32::from(self.has_aborted)
    }

    pub(crate) fn release(&mut self, now_ms: u64) {
        self.is_released = true;
        self.at_ms = now_ms;
    }

    pub(crate) fn has_expired(&self, now_ms: u64) -> bool {
        !self.is_quarantined() && now_ms.saturating_sub(self.at_ms) > KEPT_MS
    }

    /// Adds the record of an abort, unless `suspects` has it or a later one.
    pub(crate) fn merge_into(self, suspects: &mut Vec<Self>) {
        match suspects
            .iter_mut()
            .find(|suspect| suspect.subject == self.subject)
        {
            Some(known) if known.strikes() >= self.strikes() => {}
            Some(known) => *known = self,
            None => suspects.push(self),
        }
    }
}

/// The reason why work must not run now.
pub(crate) struct Held {
    pub(crate) is_quarantined: bool,
    pub(crate) cause: String,
}

impl fmt::Display for Held {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.cause)
    }
}
