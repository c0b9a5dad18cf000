//! Finds the events that have occurred on a node between two polls of its dashboard.
//!
//! The sequence numbers alone do not show them. A node merges a repeated event into the earlier
//! one, and a restarted node uses the same numbers again.

use std::collections::HashMap;

use super::service::NodeEvent;

/// The events of one node at the previous poll.
#[derive(Default)]
pub(super) struct History {
    /// How often each event had occurred, by its number and the time of its first occurrence.
    counts: HashMap<(u64, u64), u64>,
}

/// The difference between two polls.
pub(super) struct Changes {
    /// The new and the repeated events, oldest first. A repeated event has its latest time.
    pub(super) events: Vec<NodeEvent>,
    /// The number of new events that precede the polled page.
    pub(super) skipped: u64,
}

impl History {
    /// Compares `page`, which has the newest event first, with the previous page.
    pub(super) fn update(&mut self, page: Vec<NodeEvent>) -> Changes {
        let counts = page
            .iter()
            .map(|event| ((event.number, event.at), event.count));
        let before = std::mem::replace(&mut self.counts, counts.collect());
        let (last, last_at) = before.keys().max().copied().unwrap_or_default();
        let has_restarted = page.first().is_none_or(|newest| newest.number < last)
            || page.iter().any(|event| {
                event.number <= last
                    && event.at > last_at
                    && !before.contains_key(&(event.number, event.at))
            });
        let since = if has_restarted { 0 } else { last };
        let oldest = page.last().map_or(0, |event| event.number);
        let changed = |event: NodeEvent| match before.get(&(event.number, event.at)) {
            Some(&count) => (event.count > count).then_some(NodeEvent {
                at: event.last_at,
                ..event
            }),
            None => (event.number > since).then_some(event),
        };
        let mut events: Vec<NodeEvent> = page.into_iter().rev().filter_map(changed).collect();
        events.sort_by_key(|event| event.at);
        Changes {
            events,
            skipped: oldest.saturating_sub(since.saturating_add(1)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns an event that has occurred at each of `times`.
    fn event(number: u64, times: &[u64]) -> NodeEvent {
        NodeEvent {
            number,
            at: times[0],
            last_at: times[times.len() - 1],
            count: times.len() as u64,
            kind: "member.joined".into(),
            path: "member/c".into(),
            text: String::new(),
            is_trouble: false,
        }
    }

    fn changes(before: &[NodeEvent], after: &[NodeEvent]) -> Changes {
        let mut history = History::default();
        history.update(before.into());
        let changes = history.update(after.into());
        assert!(history.update(after.into()).events.is_empty());
        changes
    }

    fn times(changes: &Changes) -> Vec<u64> {
        changes.events.iter().map(|event| event.at).collect()
    }

    #[test]
    fn repeat_of_an_earlier_event_is_reported_with_its_own_time() {
        let after = [event(2, &[20]), event(1, &[10, 30])];
        assert_eq!(times(&changes(&[event(1, &[10])], &after)), [20, 30]);
    }

    #[test]
    fn restarted_node_reports_all_its_events() {
        let before = [event(2, &[20]), event(1, &[10])];
        let after = [event(3, &[50]), event(2, &[40]), event(1, &[30])];
        assert_eq!(times(&changes(&before, &after)), [30, 40, 50]);
        assert_eq!(times(&changes(&before, &after[2..])), [30]);
    }

    #[test]
    fn old_event_that_returns_to_the_page_is_not_new() {
        let after = [event(3, &[30]), event(1, &[10])];
        assert_eq!(times(&changes(&[event(2, &[20])], &after)), [30]);
    }

    #[test]
    fn events_between_two_pages_are_counted() {
        assert_eq!(changes(&[event(2, &[20])], &[event(9, &[90])]).skipped, 6);
    }
}
