//! What is stored about an activity, and what its attempts send to its entity.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::{CodecError, cbor};

use super::inspection::{LISTED_MAX, abbreviated};
use super::{
    Answer, Batch, COMPACT, Envelope, QueueKind, Record, Timer, internal, is_internal, text_of,
};

/// The most bytes that are shown of the name of a step.
const STEP_NAME_BYTES: usize = 100;
const TIMER_PREFIX: &str = "$activity/";
/// The start of the last header of an activity's call to its own entity. Its key follows. No text
/// has these bytes, so the host finds the header without decoding the others.
const CALLER: &[u8] = b"\x68activity\x81\x50";

/// Adds the key of the calling activity to the headers of a call.
pub(crate) fn with_activity(headers: &[u8], key: u128) -> Bytes {
    let (map, fields) = headers.split_first().unwrap_or((&0xa0, &[]));
    [&[map + 1], fields, CALLER, &key.to_be_bytes()]
        .concat()
        .into()
}

/// Returns the key of the calling activity, and the other headers.
pub(crate) fn split_activity(headers: &[u8]) -> Option<(u128, Bytes)> {
    let (rest, key) = headers.split_last_chunk()?;
    let others = match rest.strip_suffix(CALLER)?.split_first()? {
        (_, []) => Bytes::new(),
        (map, fields) => [&[map.checked_sub(1)?], fields].concat().into(),
    };
    Some((u128::from_be_bytes(*key), others))
}

/// The record of an activity. Its key is the idempotency key.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Started {
    pub(crate) entity: String,
    /// The name of its first timer.
    pub(crate) timer: String,
    pub(crate) input: Bytes,
}

impl Record for Started {
    const NAME: &str = "activity";

    fn of_envelope(record: &Envelope<'_>) -> Result<Self, CodecError> {
        match (record.name, record.version) {
            ("", COMPACT) => Self::of_compact(record),
            (name, version) => Self::decode(name, version, record.payload),
        }
    }
}

/// Ends the record whose key has this lower half. An entity does not know the IDs of its records.
///
/// Level 3 does not write it. At every level, a record also ends when its timer is gone.
#[derive(Serialize, Deserialize)]
pub(crate) struct Ended {
    pub(crate) tag: u64,
}

impl Record for Ended {
    const NAME: &str = "activity-ended";
}

/// Whether an activity is running, or which outcome waits for its entity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ActivityStage {
    Done,
    Failed,
    TimedOut,
    Cancelled,
    Running,
}

impl ActivityStage {
    pub(crate) const OUTCOMES: [Self; 4] =
        [Self::Done, Self::Failed, Self::TimedOut, Self::Cancelled];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Failed => "failed",
            Self::TimedOut => "timed_out",
            Self::Cancelled => "cancelled",
            Self::Running => "running",
        }
    }
}

/// The internal name of an activity's timer: `$activity/STAGE/FUNCTION/KEY/NAME`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ActivityTimer<'a> {
    pub(crate) stage: ActivityStage,
    pub(crate) function: &'a str,
    pub(crate) key: u128,
    /// The name that the entity has given to the activity. That of a cleanup is [`internal`].
    pub(crate) name: &'a str,
}

impl<'a> ActivityTimer<'a> {
    /// Returns `None` for any other timer.
    pub(crate) fn parse(timer: &'a str) -> Option<Self> {
        let mut parts = text_of(timer)?.strip_prefix(TIMER_PREFIX)?.splitn(4, '/');
        let stage = parts.next()?;
        let mut stages = ActivityStage::OUTCOMES
            .into_iter()
            .chain([ActivityStage::Running]);
        Some(Self {
            stage: stages.find(|known| known.name() == stage)?,
            function: parts.next()?,
            key: u128::from_str_radix(parts.next()?, 16).ok()?,
            name: parts.next()?,
        })
    }

    /// Returns whether the command that deleted its entity has started it. It then has no outcome,
    /// and a later entity with the same key cannot cancel it.
    pub(crate) fn is_cleanup(&self) -> bool {
        is_internal(self.name)
    }

    /// Returns the outcome that this timer delivers. `is_result` is that of its origin.
    pub(crate) fn outcome(&self, is_result: bool) -> ActivityStage {
        match self.stage {
            ActivityStage::Running if is_result => ActivityStage::Done,
            ActivityStage::Running => ActivityStage::TimedOut,
            stage => stage,
        }
    }

    pub(crate) fn shown_name(&self) -> &'a str {
        text_of(self.name).unwrap_or(self.name)
    }

    pub(crate) fn queue(&self) -> Arc<str> {
        QueueKind::Activity.queue(self.function)
    }

    /// Returns the name under which an operator sees any timer.
    pub(crate) fn shown(timer: &'a str) -> String {
        match Self::parse(timer) {
            Some(it) if it.stage == ActivityStage::Running => {
                format!("{} (activity timeout)", it.shown_name())
            }
            Some(it) => format!("{} (activity outcome)", it.name),
            None => text_of(timer).unwrap_or(timer).into(),
        }
    }
}

impl fmt::Display for ActivityTimer<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            stage,
            function,
            key,
            name,
        } = self;
        f.write_str(&internal(&format!(
            "{TIMER_PREFIX}{}/{function}/{key:032x}/{name}",
            stage.name()
        )))
    }
}

/// The part of a timer that belongs to an activity.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Awaited {
    /// The start and the end of the outcome within the timer's command.
    pub(super) outcome: (usize, usize),
    /// After an outcome other than `Done`, it has only the [names of the steps](Timer::with_steps).
    pub(crate) progress: Option<Saved>,
    /// The range of each call's receiver, if this is a request with a timeout.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) repliers: Vec<u16>,
    /// Whether the total timeout is suspended, because a release could not run the activity.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_suspended: bool,
}

/// The progress of an activity. A delayed report cannot replace one with a higher step.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Saved {
    pub(crate) step: u64,
    pub(crate) value: Bytes,
    /// The Unix time. Progress that release 0.1.3 has stored lacks it.
    pub(crate) at_ms: Option<u64>,
}

/// The encoded value of a step, or its permanent error.
pub(crate) type StepResult = Result<Bytes, String>;

/// The progress of an activity that has steps.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Steps {
    #[serde(rename = "$steps")]
    pub(crate) finished: BTreeMap<String, StepResult>,
    /// The steps whose results this attempt has returned.
    #[serde(skip)]
    pub(crate) returned: BTreeSet<String>,
}

impl Record for Steps {
    const NAME: &str = "steps";
}

impl Steps {
    /// Returns `None` if the function has saved its own progress instead.
    pub(crate) fn of_progress(progress: &[u8]) -> Option<Self> {
        cbor::decode(progress).ok()
    }

    /// Lists the steps that have returned a value, for an operator.
    pub(crate) fn succeeded(&self) -> Option<String> {
        let steps = self.finished.iter().filter(|(_, result)| result.is_ok());
        listed_steps(steps.map(|(name, _)| name))
    }

    /// Lists the steps that have an error, for an operator.
    pub(crate) fn failed(&self) -> Option<String> {
        let steps = self.finished.iter().filter(|(_, result)| result.is_err());
        listed_steps(steps.map(|(name, _)| name))
    }
}

/// Joins the first names with commas, and counts the others. Returns `None` if there are none.
pub(crate) fn listed_steps<'a>(mut names: impl Iterator<Item = &'a String>) -> Option<String> {
    let first = names.by_ref().take(LISTED_MAX);
    let first: Vec<_> = first
        .map(|name| abbreviated(name, STEP_NAME_BYTES))
        .collect();
    match (first.len(), names.count()) {
        (0, _) => None,
        (_, 0) => Some(first.join(", ")),
        (_, more) => Some(format!("{} and {more} more", first.join(", "))),
    }
}

impl Awaited {
    /// Returns the parts of its timer's command before and after the outcome.
    pub(crate) fn around(&self, command: &Bytes) -> [Bytes; 2] {
        let (start, end) = self.outcome;
        [command.slice(..start), command.slice(end..)]
    }

    /// Returns `None` unless `command` contains `outcome` exactly once.
    pub(crate) fn find(command: &[u8], outcome: &[u8]) -> Option<Self> {
        let windows = command.windows(outcome.len()).enumerate();
        let mut starts = windows.filter(|(_, window)| *window == outcome);
        let (start, _) = starts.next()?;
        starts.next().is_none().then_some(Self {
            outcome: (start, start + outcome.len()),
            progress: None,
            repliers: Vec::new(),
            is_suspended: false,
        })
    }
}

impl Timer {
    /// Sets the time until an activity's total timeout, or suspends that timeout with `None`.
    pub(crate) fn with_timeout(mut self, timeout: Option<Duration>) -> Self {
        self.delay = timeout.unwrap_or(Duration::MAX);
        if let Some(awaited) = &mut self.activity {
            awaited.is_suspended = timeout.is_none();
        }
        self
    }

    /// Returns the stored steps of an activity.
    pub(crate) fn steps(&self) -> Option<Steps> {
        Steps::of_progress(&self.activity.as_ref()?.progress.as_ref()?.value)
    }

    /// Keeps the names of an ended activity's steps, for the history of its entity.
    pub(crate) fn with_steps(mut self, mut steps: Steps) -> Self {
        if let Some(awaited) = &mut self.activity
            && !steps.finished.is_empty()
        {
            for result in steps.finished.values_mut() {
                match result {
                    Ok(value) => value.clear(),
                    Err(error) => error.clear(),
                }
            }
            awaited.progress = Some(Saved {
                step: 0,
                value: steps.encode().into(),
                at_ms: None,
            });
        }
        self
    }

    /// Returns the error in an activity's command, if its outcome is a failure.
    pub(crate) fn outcome_error(&self) -> Option<String> {
        let (start, end) = self.activity.as_ref()?.outcome;
        match cbor::decode::<Outcome<()>>(self.command.get(start..end)?) {
            Ok(Outcome::Failed(error)) => Some(error),
            _ => None,
        }
    }

    /// Replaces the outcome in an activity's command. A CBOR container counts items and not bytes,
    /// so the rest of the command stays valid.
    pub(crate) fn with_outcome(mut self, outcome: &[u8]) -> Self {
        if let Some(awaited) = &mut self.activity {
            let (start, end) = awaited.outcome;
            self.command = [&self.command[..start], outcome, &self.command[end..]]
                .concat()
                .into();
            awaited.outcome.1 = start + outcome.len();
            awaited.progress = None;
        }
        self
    }
}

/// What an entity gets in place of a command. No handler runs for it.
#[derive(Serialize, Deserialize)]
pub(crate) enum Report {
    Progress(Saved),
    /// With the encoded outcome.
    Outcome(ActivityStage, Bytes),
    /// The new time until the total timeout, after a pause or a suspension. Only the owner sends it.
    Extend(Duration),
    /// Suspends the total timeout. Only the owner sends it.
    Suspend,
    /// The encoded outcome with which an operator ends the activity. Unlike the other reports, it is
    /// refused if the activity has ended.
    Completed {
        operator: String,
        outcome: Bytes,
    },
    /// An operator cancels the activity. Only the owner sends it.
    Discarded {
        operator: String,
    },
    /// The answer to a message that an operator has discarded.
    Answer(Answer),
    Batch(Batch),
}

impl Record for Report {
    const NAME: &str = "activity-report";
}

/// How an [activity](crate::Context::activity) has ended.
///
/// Only `Done` tells what the function has done. After any other outcome, an attempt may still have
/// taken effect in the outside system.
///
/// # Examples
///
/// ```
/// # use treewarden_app::Outcome;
/// # fn main() {
/// assert_eq!(Outcome::Done(500).into_result(), Ok(500));
///
/// let declined = Outcome::<u64>::Failed("the card has expired".to_owned());
/// assert_eq!(declined.into_result(), Err("the card has expired".to_owned()));
/// # }
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome<T> {
    /// The function has returned this value.
    Done(T),
    /// The function has failed permanently, in its last attempt, or until the total timeout. This has
    /// the start of the error.
    Failed(String),
    /// The total timeout has passed without an error, or the last attempt has timed out.
    TimedOut,
    /// The entity has cancelled the activity, or an operator has discarded it.
    Cancelled,
}

impl<T> Outcome<T> {
    /// Returns the function's value.
    ///
    /// # Errors
    ///
    /// Returns a description of any other outcome.
    pub fn into_result(self) -> Result<T, String> {
        match self {
            Self::Done(value) => Ok(value),
            Self::Failed(error) => Err(error),
            Self::TimedOut => Err("the activity has timed out".into()),
            Self::Cancelled => Err("the activity was cancelled".into()),
        }
    }
}

impl Outcome<()> {
    /// An outcome without a value has the same encoding for every `T`.
    pub(crate) fn encoded(&self) -> Bytes {
        let mut bytes = Vec::new();
        cbor::encode(self, &mut bytes).expect("plain data can be encoded");
        bytes.into()
    }
}
