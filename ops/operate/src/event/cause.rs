//! Infers from their paths which event caused another.

use super::Event;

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
        "child.exited" | "child.start_failed" | "tree.ended" if event.reason == "escalated" => {
            earlier.kind == "child.escalated" && is_below(&earlier.path, path)
        }
        "child.restarting" | "child.escalated" | "child.hung" | "child.stopped_badly" => {
            *earlier.path == *path
        }
        "child.started" if event.incarnation > 1 => {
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
