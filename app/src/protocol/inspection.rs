//! What the owner of a range reports to an operator. The dashboard gets these fields as JSON.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_entities::admin::payload_json;

use super::Trace;
use super::command_history::HistoryEntry;

/// The most deliveries in a [`Listing`].
pub(crate) const LISTED_MAX: usize = 20;
/// The most bytes that are shown of a state.
pub(crate) const STATE_BYTES: usize = 16 << 10;

/// What a delivery is doing, the most urgent first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Stage {
    Failing,
    Dead,
    Paused,
    Running,
    Retrying,
    #[default]
    #[serde(other)]
    Waiting,
}

/// A message, a timer, an outbox call or a dead letter.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Listed {
    pub(crate) queue: String,
    pub(crate) id: String,
    pub(crate) stage: Stage,
    /// The name of the command, of the activity, or of the outbox message's format.
    pub(crate) name: String,
    pub(crate) from: Option<String>,
    pub(crate) to: Option<String>,
    pub(crate) timer: Option<String>,
    pub(crate) period_ms: Option<u64>,
    pub(crate) schedule: Option<String>,
    /// When it was sent or, for a timer, when it is due, in Unix milliseconds.
    pub(crate) at: u64,
    pub(crate) attempts: u32,
    /// The attempts that count toward the limit.
    #[serde(skip)]
    pub(crate) failures: u32,
    /// It is set for an activity whose attempts are limited.
    pub(crate) attempts_left: Option<u32>,
    /// When the next attempt of an outside call is due, in Unix milliseconds.
    pub(crate) next_at: Option<u64>,
    /// When the total timeout of an activity is due, in Unix milliseconds.
    pub(crate) timeout_at: Option<u64>,
    /// Whether this is the timer of a request without a timeout.
    pub(crate) is_never_due: bool,
    pub(crate) is_quarantined: bool,
    /// The ID that releases a quarantined outside call.
    pub(crate) suspect: Option<String>,
    /// Whether it has not failed yet, but its owner's release cannot run it.
    pub(crate) is_unsupported: bool,
    /// The command or the input that a release must be able to decode.
    #[serde(skip)]
    pub(crate) payload: Option<Bytes>,
    pub(crate) idempotency_key: Option<String>,
    /// The unfinished steps of an activity, and their idempotency keys, separated by commas. If the
    /// owner cannot know them, `step` explains that, and has no key.
    pub(crate) step: Option<String>,
    pub(crate) step_key: Option<String>,
    /// The stored steps that have a value, and those that have a permanent error, in the same form.
    pub(crate) finished_steps: Option<String>,
    pub(crate) failed_steps: Option<String>,
    pub(crate) error: Option<String>,
    /// When an activity has last saved its progress, in Unix milliseconds.
    pub(crate) progress_at: Option<u64>,
    /// The progress of a bulk operation.
    pub(crate) counts: Option<String>,
    pub(crate) trace: Option<String>,
    pub(crate) content: Option<String>,
    /// The paused name that holds an activity. It can be an alias of its function.
    pub(crate) pause: Option<String>,
    /// The stored name of a timer, or of the timer that awaits the reply to a message.
    #[serde(skip)]
    pub(crate) timer_name: Option<String>,
}

impl Listed {
    pub(crate) fn set_trace(&mut self, trace: Option<Trace>) {
        self.trace = trace.and_then(Trace::id);
    }
}

/// The most urgent deliveries of a selection, and the number of all.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Listing {
    pub(crate) total: usize,
    pub(crate) listed: Vec<Listed>,
}

impl Listing {
    pub(crate) fn add(&mut self, other: Self) {
        self.total += other.total;
        self.listed.extend(other.listed);
        self.listed.sort_by_key(|listed| (listed.stage, listed.at));
        self.listed.truncate(LISTED_MAX);
    }

    /// Removes the timers of the requests that `outgoing` lists, whose rows then show the timeouts.
    /// A timer that has failed stays, because it needs its own actions.
    pub(crate) fn merge_into_requests(&mut self, outgoing: &mut Self) {
        let before = self.listed.len();
        self.listed.retain(|timer| {
            let mut is_merged = false;
            for message in &mut outgoing.listed {
                if timer.stage == Stage::Waiting && message.timer_name == timer.timer_name {
                    message.timeout_at = (!timer.is_never_due).then_some(timer.at);
                    is_merged = true;
                }
            }
            !is_merged
        });
        self.total -= before - self.listed.len();
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Query {
    pub(crate) entity_type: String,
    pub(crate) key: String,
    pub(crate) has_content: bool,
}

impl Query {
    pub(crate) fn entity(&self) -> String {
        format!("{}/{}", self.entity_type, self.key)
    }
}

/// What the entity's owner knows. A part that it has failed to read is `None`, and has a gap.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Owned {
    pub(crate) activity: Option<String>,
    pub(crate) running: Option<RunningCommand>,
    pub(crate) recovery_error: Option<String>,
    pub(crate) held: Option<Holding>,
    pub(crate) stored: Option<History>,
    pub(crate) timers: Option<Listing>,
    pub(crate) outgoing: Option<Listing>,
    /// The latest commands, the newest first.
    pub(crate) history: Option<Vec<HistoryEntry>>,
    pub(crate) gaps: Vec<String>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct RunningCommand {
    pub(crate) command: String,
    pub(crate) elapsed_ms: u64,
    pub(crate) content: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Holding {
    pub(crate) pauses: Vec<String>,
    /// The ID and the description of each suspect, and whether it is quarantined.
    pub(crate) suspects: Vec<(String, String, bool)>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct History {
    /// The state of a state-stored entity, or else the latest snapshot.
    pub(crate) state: Option<StoredRecord>,
    /// The latest events, the newest first.
    pub(crate) events: Vec<StoredRecord>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct StoredRecord {
    pub(crate) sequence: u64,
    pub(crate) name: String,
    pub(crate) version: u32,
    pub(crate) bytes: usize,
    pub(crate) content: Option<String>,
    /// When it was written, in Unix milliseconds.
    #[serde(default)]
    pub(crate) at: Option<u64>,
}

/// The state of an event-sourced entity, computed from its snapshot and its events.
#[derive(Serialize)]
pub(crate) struct CurrentState {
    pub(crate) sequence: u64,
    /// It is `None` if the type cannot be shown.
    pub(crate) content: Option<String>,
}

/// What the stored records in one line of `treewarden pending` have in common.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct WorkGroup {
    pub(crate) entity_type: String,
    /// `message`, `timer`, `outcome`, `activity` or `outbox`.
    pub(crate) kind: String,
    /// The name of the command, the function or the outbox.
    pub(crate) name: String,
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct WorkCount {
    pub(crate) pending: u64,
    /// How many of those this release cannot run.
    pub(crate) unsupported: u64,
    /// The entity and the error of an unsupported one.
    pub(crate) example: Option<String>,
}

/// The counts of stored work.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Census(pub(crate) BTreeMap<WorkGroup, WorkCount>);

impl Census {
    /// A command that is not an enum has data in place of a name, so the groups need a limit.
    const GROUPS_MAX: usize = 1000;

    pub(crate) fn add(&mut self, mut group: WorkGroup, count: WorkCount) {
        if self.0.len() >= Self::GROUPS_MAX && !self.0.contains_key(&group) {
            group.name = "(others)".into();
        }

        let sum = self.0.entry(group).or_default();
        sum.pending += count.pending;
        sum.unsupported += count.unsupported;
        sum.example = sum.example.take().or(count.example);
    }

    pub(crate) fn merge(&mut self, other: Self) {
        for (group, count) in other.0 {
            self.add(group, count);
        }
    }
}

/// Work during which a process has died.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Suspect {
    /// The argument for [`Admin::release`](crate::Admin::release).
    pub id: String,
    /// `entities/TYPE/KEY`, `outbox/NAME` or `read-model/NAME`.
    pub target: String,
    /// A description of the command, recovery, delivery or event, without its content.
    pub work: String,
    /// The number of recorded attempts during which a process has died.
    pub crashes: u32,
    /// Whether it no longer runs. Otherwise it runs again once the cluster can lose a node.
    pub is_quarantined: bool,
}

/// Returns the start of a payload as JSON, or as hexadecimal digits if it is not CBOR.
pub(crate) fn content(payload: &[u8], bytes_max: usize) -> String {
    abbreviated(&payload_json(payload), bytes_max)
}

pub(crate) fn abbreviated(text: &str, bytes_max: usize) -> String {
    let shown = &text[..text.floor_char_boundary(bytes_max)];
    [shown, if shown.len() < text.len() { "..." } else { "" }].concat()
}
