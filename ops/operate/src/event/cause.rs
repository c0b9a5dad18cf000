//! Infers from their paths which event caused another.

use super::Event;
use crate::keys;

/// The maximum number of earlier events that are searched.
const LOOKED_AT_MAX: usize = 64;

/// Returns the number of the event that caused `event`. `trouble` has the earlier warnings and
/// errors, the latest first.
pub(super) fn cause_of<'e>(
    event: &Event,
    mut trouble: impl Iterator<Item = &'e Event>,
) -> Option<u64> {
    let path = &*event.path;
    let led_to_it = |earlier: &&Event| match event.kind {
        // If a supervisor escalated, the cause is the child that exceeded the restart intensity.
        keys::event::CHILD_EXITED | keys::event::CHILD_START_FAILED | keys::event::TREE_ENDED
            if event.reason == keys::exit_reason::ESCALATED =>
        {
            earlier.kind == keys::event::CHILD_ESCALATED && is_below(&earlier.path, path)
        }
        keys::event::CHILD_RESTARTING
        | keys::event::CHILD_ESCALATED
        | keys::event::CHILD_HUNG
        | keys::event::CHILD_STOPPED_BADLY => *earlier.path == *path,
        keys::event::CHILD_STARTED if event.incarnation > 1 => {
            *earlier.path == *path || is_below(path, &earlier.path)
        }
        _ => false,
    };
    let mut trouble = trouble.by_ref().take(LOOKED_AT_MAX);
    trouble.find(led_to_it).map(|earlier| earlier.number)
}

fn is_below(path: &str, above: &str) -> bool {
    let below = path.strip_prefix(above);
    below.is_some_and(|below| below.starts_with('/'))
}
