//! Findings from events: what is down, and what crashes repeatedly.
//!
//! A child is down from its first failure until it starts again. A failure that another one caused
//! is reported as part of that one.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::{Duration, SystemTime},
};

use treewarden_runtime::Severity;

use super::{Finding, is_failure};
use crate::{Event, Reading, keys};

/// Only crashes within this time count toward a crash loop.
const RECENT: Duration = Duration::from_secs(5 * 60);
/// This many recent crashes are a finding, even if the child restarts each time.
const CRASHES_MIN: u64 = 3;
/// A change within this time before a failure may have caused it.
const SHORTLY_BEFORE: Duration = Duration::from_secs(5 * 60);

/// The history of one path since its last long healthy period.
#[derive(Clone, Copy, Default)]
struct Course<'e> {
    /// The first and the latest failure.
    trouble: Option<(&'e Event, &'e Event)>,
    crashes: u64,
    is_down: bool,
}

impl<'e> Course<'e> {
    fn note(&mut self, event: &'e Event) {
        match event.kind {
            keys::event::CHILD_STARTED | keys::event::TREE_STARTED => self.is_down = false,
            kind if is_recovery(kind) => *self = Self::default(),
            // A health check reports this for exactly as long as it lasts.
            keys::volume_damage::LOG_DAMAGED_EVENT => {}
            // It was stopped or had finished.
            keys::event::CHILD_STOPPED | keys::event::CHILD_IGNORED => *self = Self::default(),
            keys::event::CHILD_EXITED | keys::event::TREE_ENDED | keys::event::MEMBER_DOWN
                if !event.is_trouble() =>
            {
                *self = Self::default();
            }
            _ if is_failure(event) => self.note_trouble(event),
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
            keys::event::CHILD_EXITED | keys::event::CHILD_START_FAILED => {
                self.crashes += event.count;
                self.is_down = true;
            }
            keys::event::CHILD_ESCALATED
            | keys::event::CHILD_HUNG
            | keys::event::TREE_ENDED
            | keys::event::MEMBER_UNREACHABLE
            | keys::event::SELF_DOWN => {
                self.is_down = true;
            }
            _ => {}
        }
    }

    /// Corrects the course with the current state.
    ///
    /// Events alone can be misleading: a recovery may have been evicted from the log or merged with
    /// other events, and a child that is removed after a crash never starts again.
    fn check_against(&mut self, reading: &Reading) {
        // A reading that is older than the failure cannot show that it is over.
        let Some((_, latest)) = self
            .trouble
            .filter(|(_, latest)| latest.last_at < reading.at)
        else {
            return;
        };

        let path = &*latest.path;
        let members = || reading.nodes.iter().flat_map(|node| &node.members);
        let is_over = match latest.kind {
            keys::event::MEMBER_UNREACHABLE | keys::event::MEMBER_DOWN => {
                let name = path.strip_prefix("member/").unwrap_or(path);
                // A restarted node can be listed once for each boot, so one name can have several
                // states.
                let states = || {
                    members()
                        .filter(|(known, _)| known == name)
                        .map(|(_, state)| state)
                };
                // The cluster eventually forgets a member that does not come back.
                self.is_down = states().next().is_some();
                states().any(|state| {
                    state == keys::member_state::ALIVE || state == keys::member_state::SUSPECT
                })
            }
            keys::event::PARTITION_UNDECIDED => {
                !members().any(|(_, state)| state == keys::member_state::UNREACHABLE)
            }
            keys::event::SELF_DOWN => !reading
                .nodes
                .iter()
                .any(|node| node.state == keys::member_state::DOWN),
            // A path with a leading slash is a tree or a child, and its first segment is the tree.
            // Its course is never reset here, because recent crashes still count toward a crash
            // loop.
            _ if path.starts_with('/') => {
                let tree = path[1..].find('/').map_or(path, |end| &path[..=end]);
                // The failure that ended a tree remains its explanation.
                if reading.census.is_tree_running(tree) {
                    self.is_down &= reading.census.may_be_down(path);
                }
                false
            }
            _ => false,
        };

        if is_over {
            *self = Self::default();
        }
    }

    /// Returns the first and the latest failure, if an operator should know of them now.
    fn that_matters(&self, now: SystemTime) -> Option<(&'e Event, &'e Event)> {
        let (first, latest) = self.trouble?;
        let ago = now.duration_since(latest.last_at).unwrap_or_default();
        // These errors are over once the child runs again. Nothing marks the end of other errors.
        let ends_with_restart = matches!(
            latest.kind,
            keys::event::CHILD_ESCALATED
                | keys::event::CHILD_EXITED
                | keys::event::CHILD_START_FAILED
                | keys::event::TREE_ENDED
        );
        let lingers = self.crashes >= CRASHES_MIN
            || (latest.severity == Severity::Error && !ends_with_restart);
        (self.is_down || (ago < RECENT && lingers)).then_some((first, latest))
    }
}

/// Returns whether an event of this kind ends the earlier failures of its subject.
fn is_recovery(kind: &str) -> bool {
    let verb = kind.rsplit('.').next().unwrap_or(kind);
    matches!(
        verb,
        "joined" | "rejoined" | "reachable" | "recovered" | "repaired"
    )
}

/// Returns the findings, ordered by their start time.
pub(super) fn findings(events: &[Event], reading: &Reading, now: SystemTime) -> Vec<Finding> {
    let mut courses: BTreeMap<&Arc<str>, Course<'_>> = BTreeMap::new();
    // Repeats are merged into one event, so events are ordered by their last occurrence.
    let mut in_time: Vec<_> = events.iter().collect();
    in_time.sort_by_key(|event| (event.last_at, event.number));
    for event in in_time {
        courses.entry(&event.path).or_default().note(event);
    }
    for course in courses.values_mut() {
        course.check_against(reading);
    }

    // `roots` maps each path that has a current problem to the event that is its root cause.
    let by_number: HashMap<u64, &Event> =
        events.iter().map(|event| (event.number, event)).collect();
    let mut roots = BTreeMap::new();
    for (path, course) in &courses {
        if let Some((first, _)) = course.that_matters(now) {
            roots.insert(*path, root_of(first, &by_number));
        }
    }

    // A failure that another listed failure caused is reported with that one.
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
        let dragged = roots
            .iter()
            .filter(|(other, root)| root.path == **path && is_dragged(other, root));
        finding.drags = dragged.map(|(other, _)| (*other).clone()).collect();
        findings.push((first.number, finding));
    }

    findings.sort_by_key(|(first, _)| *first);
    findings.into_iter().map(|(_, finding)| finding).collect()
}

fn gap(earlier: &Event, later: &Event) -> Duration {
    let gap = later.at.duration_since(earlier.last_at);
    gap.unwrap_or_default()
}

/// Returns the root cause of an event.
fn root_of<'e>(event: &'e Event, by_number: &HashMap<u64, &'e Event>) -> &'e Event {
    let mut root = event;
    // A cause always precedes its effect, so this loop terminates.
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

/// Returns whether an event of this kind is a change by an operator or by the cluster.
fn is_change(kind: &str) -> bool {
    let subject = kind.split('.').next().unwrap_or(kind);
    matches!(subject, "deploy" | "action" | "fault" | "member" | "node")
}

/// Returns the description of a problem and its remedy.
fn in_words(course: &Course<'_>, latest: &Event) -> (String, &'static str) {
    let crashes = match course.crashes {
        1 => "crashed once".into(),
        crashes => format!("crashed {crashes} times"),
    };

    match latest.kind {
        // If the tree or the child runs again, these two events fall through to the last arms.
        keys::event::TREE_ENDED if course.is_down => (
            "has stopped, and nothing restarts it".into(),
            "Fix the cause in the first event, then restart this process.",
        ),
        keys::event::CHILD_ESCALATED if course.is_down => (
            format!("{crashes}, and its supervisor has given up"),
            "Fix the cause in the error. The parent supervisor restarts the subtree, unless it has given up too.",
        ),
        keys::event::CHILD_HUNG | keys::event::CHILD_OVERRAN => (
            "has a handler that blocks its thread or takes too long".into(),
            "The error names the message. Restart this process if the handler does not return.",
        ),
        keys::event::CHILD_STALLED | keys::event::CHILD_STOPPED_BADLY => (
            "did not start or stop within its timeout".into(),
            "Find out what it waits for, or raise the timeout.",
        ),

        keys::event::MEMBER_UNREACHABLE => (
            "is unreachable".into(),
            "Check its process, host and network. It rejoins automatically if it is still running.",
        ),
        keys::event::MEMBER_DOWN => (
            "is down, and other nodes have taken over its work".into(),
            "Start it again, unless it was replaced or removed on purpose.",
        ),
        keys::event::SELF_DOWN => (
            "was declared down by the cluster".into(),
            "It rejoins automatically unless that is disabled; see docs/concepts/partitions.md.",
        ),

        keys::app_queue::ACTIVITY_FAILED_EVENT => (
            "has activities that have given up".into(),
            "The log names their entities and errors. `treewarden entity` shows what each has done.",
        ),

        _ if course.is_down => (
            format!("is down: {crashes}"),
            "It restarts after its backoff. Fix the cause in the error.",
        ),
        _ if course.crashes >= CRASHES_MIN => (
            format!("{crashes} and is no longer down"),
            "The same input or setting probably causes each crash. Fix the cause in the error.",
        ),
        _ => (latest.text.to_string(), "Read the events around this one."),
    }
}
