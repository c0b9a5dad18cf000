//! The history of an entity's commands.

use serde::{Deserialize, Serialize};

use super::{QueueKind, Record, Trace, digest};
use crate::base::Range;

/// The start of the names of these journals within their range.
pub(crate) const COMMANDS: &str = "commands/";
/// The number of entries that are shown. About twice as many can be stored.
pub(crate) const ENTRIES_MAX: u64 = 20;

/// Returns the journal whose existence shows that some entities of a type have a history. It is
/// always in memory.
pub(crate) fn marker_of(range: Range, entity_type: &str) -> String {
    range.journal(&[COMMANDS, entity_type].concat())
}

/// Returns the journal of one entity's entries. The key itself could be too long for its name.
pub(crate) fn journal_of(entity_type: &str, key: &String) -> String {
    let marker = marker_of(Range::of(key), entity_type);
    format!("{marker}/{:032x}", u128::from_be_bytes(digest([key])))
}

/// One command that has committed.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct HistoryEntry {
    /// The Unix time in milliseconds.
    pub(crate) at: u64,
    pub(crate) name: String,
    pub(crate) origin: EntryOrigin,
    /// The name of the operator, the timer, the request or the activity's function.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) source: Option<String>,
    /// The name that the entity has given to the activity. Stored entries can lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) activity: Option<String>,
    /// The [name](super::ActivityStage::name) of the outcome that the command has received.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) outcome: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) error: Option<String>,
    /// The steps of an activity whose outcome is not `Done`, separated by commas. The failed ones
    /// include those that were interrupted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) finished_steps: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) failed_steps: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_rolled_back: bool,
    /// Whether it has stored no event, state or other effect.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_no_effects: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) trace: Option<Trace>,
}

impl HistoryEntry {
    /// Returns whether an operator has run a command that changed something. The completion or the
    /// discard of an activity is no command, and is named `VERB QUEUE`.
    pub(crate) fn is_repair(&self) -> bool {
        let queue = self.name.split_once(' ').map(|(_, queue)| queue);
        let ends_activity = queue.is_some_and(|queue| QueueKind::Activity.has(queue));
        self.origin == EntryOrigin::Operator && !self.has_no_effects && !ends_activity
    }
}

impl Record for HistoryEntry {
    const NAME: &str = "command";
}

/// What has sent a command.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum EntryOrigin {
    Operator,
    Message,
    Timer,
    Schedule,
    Activity,
    Request,
    #[default]
    #[serde(other)]
    Call,
}
