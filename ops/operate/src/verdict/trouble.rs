//! Who is down, and who fails again and again: from the events.
//!
//! A child is down from its first trouble on until it has started again. What failed because of something else is told with that: it is what
//! was dragged along.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::{Duration, SystemTime},
};

use treewarden_runtime::Severity;

use super::Finding;
use crate::Event;

/// Crashes that are longer ago do not matter for whether something fails again and again.
const RECENT: Duration = Duration::from_secs(5 * 60);
/// So many crashes in that time are told, though it runs again each time.
const CRASHES_MIN: u64 = 3;
/// What changed so long before the first trouble may have to do with it.
const SHORTLY_BEFORE: Duration = Duration::from_secs(5 * 60);

/// What has happened to one path since it was last well for longer.
#[derive(Clone, Copy, Default)]
struct Course<'e> {
    /// The first and the latest trouble.
    trouble: Option<(&'e Event, &'e Event)>,
    crashes: u64,
    is_down: bool,
}

impl<'e> Course<'e> {
    fn note(&mut self, event: &'e Event) {
        match event.kind {
            "child.started" | "tree.started" | "member.reachable" | "member.joined"
            | "self.rejoined" => self.is_down = false,
            // It was told to end, or was done.
            "child.stopped" | "child.ignored" => *self = Self::default(),
            "child.exited" | "tree.ended" | "member.down" if !event.is_trouble() => {
                *self = Self::default();
            }
            _ if event.is_trouble() => self.note_trouble(event),
            _ => {}
        }
    }

    fn note_trouble(&mut self, event: &'e Event) {
        let first = match self.trouble {
            Some((first, latest)) if self.is_down || gap(latest, event) <= RECENT => first,
            _ => {
                *self = Self::default();
                event
            }
        };
        self.trouble = Some((first, event));
        match event.kind {
            "child.exited" | "child.start_failed" => {
                self.crashes += event.count;
                self.is_down = true;
            }
            "child.escalated" | "child.hung" | "tree.ended" | "member.unreachable"
            | "self.down" => {
                self.is_down = true;
            }
            _ => {}
        }
    }

    /// The first and the latest trouble, if somebody should know of it now.
    fn that_matters(&self, now: SystemTime) -> Option<(&'e Event, &'e Event)> {
        let (first, latest) = self.trouble?;
        let ago = now.duration_since(latest.last_at).unwrap_or_default();
        let repeats = self.crashes >= CRASHES_MIN || latest.severity == Severity::Error;
        (self.is_down || (ago < RECENT && repeats)).then_some((first, latest))
    }
}

/// By the time at which each began.
pub(super) fn findings(events: &[Event], now: SystemTime) -> Vec<Finding> {
    let mut courses: BTreeMap<&Arc<str>, Course<'_>> = BTreeMap::new();
    // What happens again and again is one event, so the last time decides what was later.
    let mut in_time: Vec<_> = events.iter().collect();
    in_time.sort_by_key(|event| (event.last_at, event.number));
    for event in in_time {
        courses.entry(&event.path).or_default().note(event);
    }
    let by_number: HashMap<u64, &Event> =
        events.iter().map(|event| (event.number, event)).collect();
    let mut roots = BTreeMap::new();
    for (path, course) in &courses {
        if let Some((first, _)) = course.that_matters(now) {
            roots.insert(*path, root_of(first, &by_number));
        }
    }
    // Whoever fails because of another that is told is told with that one.
    let is_dragged =
        |path: &Arc<str>, root: &Event| *path != root.path && roots.contains_key(&root.path);
    let mut findings = Vec::new();
    for (path, root) in &roots {
        let course = &courses[*path];
        let Some((first, latest)) = course.that_matters(now) else {
            continue;
        };
        if is_dragged(path, root) {
            continue;
        }
        let mut finding = finding(course, first, latest, root, events);
        let with_it = roots
            .iter()
            .filter(|(other, root)| root.path == **path && is_dragged(other, root));
        finding.drags = with_it.map(|(other, _)| (*other).clone()).collect();
        findings.push((first.number, finding));
    }
    findings.sort_by_key(|(first, _)| *first);
    findings.into_iter().map(|(_, finding)| finding).collect()
}

fn gap(earlier: &Event, later: &Event) -> Duration {
    let gap = later.at.duration_since(earlier.last_at);
    gap.unwrap_or_default()
}

/// The event that all this began with.
fn root_of<'e>(event: &'e Event, by_number: &HashMap<u64, &'e Event>) -> &'e Event {
    let mut root = event;
    // A cause is always earlier, so this ends.
    while let Some(cause) = root.cause.and_then(|cause| by_number.get(&cause)) {
        root = cause;
    }
    root
}

fn finding(
    course: &Course<'_>,
    first: &Event,
    latest: &Event,
    root: &Event,
    events: &[Event],
) -> Finding {
    let (what, remedy) = in_words(course, latest);
    let mut finding = Finding::new(first.path.clone(), what, remedy);
    finding.since = Some(first.at);
    finding.event = Some(first.number);
    finding.error = Some(latest.text.clone()).filter(|text| !text.is_empty());
    let before = events.iter().take_while(|event| event.number < root.number);
    finding.before = before
        .filter(|event| is_change(event.kind) && gap(event, root) < SHORTLY_BEFORE)
        .last()
        .cloned();
    finding
}

/// What people or other nodes change.
fn is_change(kind: &str) -> bool {
    let subject = kind.split('.').next().unwrap_or(kind);
    matches!(subject, "deploy" | "action" | "fault" | "member" | "node")
}

fn in_words(course: &Course<'_>, latest: &Event) -> (String, &'static str) {
    let crashes = match course.crashes {
        1 => "crashed once".into(),
        crashes => format!("crashed {crashes} times"),
    };
    match latest.kind {
        "tree.ended" => (
            "the tree has ended, and nothing starts it again".into(),
            "read the first event; mend the cause, then restart this process",
        ),
        "child.escalated" => (
            format!("{crashes}: its supervisor has given up"),
            "mend the cause named in the error; the supervisor above starts all of it again, or has given up as well",
        ),
        "child.hung" | "child.overran" => (
            "a handler blocks its thread or takes too long".into(),
            "the text names the message; if it does not come back, restart this process",
        ),
        "child.stalled" | "child.stopped_badly" => (
            "did not start or stop in its time".into(),
            "see what it waits for, or give it more time",
        ),
        "member.unreachable" => (
            "does not answer this cluster".into(),
            "check its process, host and network; it comes back by itself if it is alive",
        ),
        "member.down" => (
            "is gone; its work goes on elsewhere".into(),
            "start it again",
        ),
        "self.down" => (
            "the others go on without this node".into(),
            "it rejoins by itself unless it was told not to; see docs/concepts/partitions.md",
        ),
        _ if course.is_down => (
            format!("is down: {crashes}"),
            "it is started again after its backoff; mend what the error names",
        ),
        _ if course.crashes >= CRASHES_MIN => (
            format!("{crashes}, and runs again"),
            "the same input or setting makes it fail: mend what the error names",
        ),
        _ => (latest.text.to_string(), "read the events around it"),
    }
}
