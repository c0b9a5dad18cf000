//! Derives an entity's problems and their actions, so that the page and the CLI show the same.

use serde_json::{Value, json};
use treewarden_persistence::outbox::plumbing::now_ms;

use crate::base::Range;
use crate::protocol::command_history::{EntryOrigin, HistoryEntry};
use crate::protocol::inspection::{Listed, Listing, Owned, Query, Stage};
use crate::protocol::{ActivityStage, ENTITIES, QueueKind, Trace};

/// A command that has run for this long is listed as a problem, because all others wait for it.
const SLOW_MS: u64 = 5000;
/// So is a delivery that is this late, although it has not failed itself.
const LATE_MS: u64 = 30_000;

fn action(path: &str, verb: &str, value: &str) -> Value {
    json!({ "path": path, "verb": verb, "value": value })
}

/// Returns the report on an entity as JSON. `owned` is what its owner knows, and `incoming` has the
/// pending messages to it. `gaps` describes the ranges that have failed to list those messages.
pub(super) fn of(
    app: &str,
    query: &Query,
    owner: &str,
    owned: &Owned,
    incoming: &Listing,
    gaps: Vec<String>,
) -> Value {
    // `path` has the actions of the entity's type, and `scope` is the name of this entity's pause.
    let path = format!("{ENTITIES}{}", query.entity_type);
    let scope = format!("{ENTITIES}{}", query.entity());

    let mut running = json!(owned.running);
    if owned.running.is_some() {
        running["actions"] = json!([action(&path, "cancel", &query.key)]);
    }

    // A pause is offered only if the entity is known not to have one. `problems` offers the resume.
    let mut actions = vec![action(&path, "delete", &query.key)];
    if let Some(held) = &owned.held
        && !held.pauses.contains(&scope)
    {
        actions.insert(0, action(&format!("app/{app}/deliveries"), "pause", &scope));
    }

    let mut listed_incoming = listing(app, incoming);
    listed_incoming["is_partial"] = json!(!gaps.is_empty());

    json!({
        "type": query.entity_type,
        "key": query.key,
        "at": now_ms(),
        "has_content": query.has_content,
        "owner": owner,
        "range": Range::of(&query.key),
        "activity": owned.activity,
        "problems": problems(app, owned, incoming),
        "gaps": owned.gaps.iter().chain(&gaps).collect::<Vec<_>>(),
        "running": running,
        "incoming": listed_incoming,
        "outgoing": owned.outgoing.as_ref().map(|listed| listing(app, listed)),
        "timers": owned.timers.as_ref().map(|listed| listing(app, listed)),
        "stored": owned.stored,
        "history": owned.history.as_deref().map(history),
        "actions": actions,
    })
}

fn history(entries: &[HistoryEntry]) -> Value {
    let shown = |entry: &HistoryEntry| {
        let mut json = json!(entry);
        json["trace"] = json!(entry.trace.and_then(Trace::id));
        json
    };
    entries.iter().map(shown).collect()
}

/// Describes the latest activity that has failed, unless an operator has repaired the entity since,
/// or an activity with the same function and name has succeeded.
fn failed_activity(entries: &[HistoryEntry]) -> Option<String> {
    let mut superseded = Vec::new();
    let recent = entries.iter().take_while(|entry| !entry.is_repair());
    for entry in recent.filter(|entry| entry.origin == EntryOrigin::Activity) {
        let name = entry.source.as_deref()?;
        let identity = (name, &entry.activity);
        if superseded.contains(&identity) {
            continue;
        }

        if let Some(error) = &entry.error {
            return Some(format!("The activity {name:?} has given up: {error}"));
        }
        if entry.outcome.as_deref() == Some(ActivityStage::TimedOut.name()) {
            return Some(format!("The activity {name:?} has timed out."));
        }
        if entry.outcome.as_deref() == Some(ActivityStage::Done.name()) {
            superseded.push(identity);
        }
    }
    None
}

/// Returns a listing as JSON, with the actions that an operator can take on each delivery.
fn listing(app: &str, listing: &Listing) -> Value {
    let mut json = json!(listing);
    for (index, listed) in listing.listed.iter().enumerate() {
        let Listed {
            queue, id, stage, ..
        } = listed;
        let path = format!("app/{app}/{queue}");
        let mut actions = Vec::new();

        if let Some(suspect) = &listed.suspect {
            actions.push(action(&format!("app/{app}/quarantine"), "release", suspect));
        }
        // A retry does not end a quarantine or a pause, and a waiting delivery has not failed.
        if !listed.is_quarantined && !matches!(stage, Stage::Paused | Stage::Waiting) {
            actions.push(action(&path, "retry-one", id));
        }
        // Only an outbox or an activity is paused as a queue. `problems` offers the action that
        // ends the pause of an entity.
        if *stage == Stage::Paused && QueueKind::parse(queue).is_some() {
            let pause = listed.pause.as_ref().unwrap_or(queue);
            actions.push(action(&format!("app/{app}/deliveries"), "resume", pause));
        }
        if QueueKind::Activity.has(queue) {
            // The operator's input follows the value, after a space.
            let mut complete = action(&path, "complete", id);
            complete["input"] = "The result, as JSON".into();
            actions.push(complete);
        }

        // Without the prefix, an ID may not select a delivery that is neither failing nor dead.
        actions.push(match stage {
            Stage::Failing | Stage::Dead => action(&path, "discard", id),
            _ => action(&path, "discard", &format!("pending:{id}")),
        });

        json["listed"][index]["actions"] = actions.into();
    }
    json
}

/// Returns the entity's problems, each with a text and at most one action. The actions for a
/// running command and for single deliveries are in their own parts of the report.
fn problems(app: &str, owned: &Owned, incoming: &Listing) -> Vec<Value> {
    let mut problems = Vec::new();
    let mut add = |text: String, action: Option<Value>| {
        problems.push(json!({ "text": text, "actions": action.as_slice() }));
    };

    if let Some(error) = &owned.recovery_error {
        let remedy = "Deploy a version that can read it, or delete it.";
        add(
            format!("Its stored data is unreadable: {error}. {remedy}"),
            None,
        );
    }

    if let Some(running) = &owned.running
        && running.elapsed_ms >= SLOW_MS
    {
        let command = &running.command;
        let seconds = running.elapsed_ms / 1000;
        add(
            format!("The {command} has run for {seconds} s, and all other commands wait for it."),
            None,
        );
    }

    for pause in owned.held.iter().flat_map(|held| &held.pauses) {
        let resume = action(&format!("app/{app}/deliveries"), "resume", pause);
        add(
            format!("An operator has paused the messages and timers of {pause}."),
            Some(resume),
        );
    }

    for (id, work, is_quarantined) in owned.held.iter().flat_map(|held| &held.suspects) {
        let text = if *is_quarantined {
            format!("Its {work} kept killing the process, and is quarantined.")
        } else {
            format!("Its {work} may have killed a process, and waits for its turn.")
        };
        add(
            text,
            is_quarantined.then(|| action(&format!("app/{app}/quarantine"), "release", id)),
        );
    }

    if let Some(text) = owned.history.as_deref().and_then(failed_activity) {
        add(text, None);
    }

    let listings = [
        ("A message to it", Some(incoming)),
        ("A delivery from it", owned.outgoing.as_ref()),
        ("One of its timers", owned.timers.as_ref()),
    ];
    for (subject, listing) in listings {
        if let Some(listing) = listing {
            for text in delivery_problems(subject, listing) {
                add(text, None);
            }
        }
    }

    problems
}

/// Describes each kind of problem in a listing once, however many deliveries have it.
fn delivery_problems(subject: &str, listing: &Listing) -> Vec<String> {
    let listed = &listing.listed;
    let mut problems = Vec::new();

    for (stage, problem) in [
        (Stage::Failing, "keeps failing"),
        (Stage::Dead, "is a dead letter, and is no longer retried"),
        (Stage::Paused, "is paused"),
        (Stage::Retrying, "has failed, and will be retried"),
    ] {
        if listed.iter().any(|entry| entry.stage == stage) {
            problems.push(format!("{subject} {problem}."));
        }
    }

    if listed.iter().any(|entry| entry.is_unsupported) {
        problems.push(format!("{subject} cannot run in this release."));
    }

    // An activity keeps the error of its previous attempt while it runs again.
    let mut running = listed.iter().filter(|entry| entry.stage == Stage::Running);
    if let Some((name, error)) =
        running.find_map(|entry| Some((&entry.name, entry.error.as_ref()?)))
    {
        problems.push(format!(
            "The activity {name:?} has failed, and is running again: {error}"
        ));
    }

    // An activity may run for a long time, so it is late only while it waits. `at` is the due time
    // of a timer, so a future timer has a delay of zero.
    let pending = listed.iter().filter(|entry| {
        entry.stage == Stage::Waiting
            || (entry.stage == Stage::Running && !QueueKind::Activity.has(&entry.queue))
    });
    if let Some(late @ LATE_MS..) = pending.map(|entry| now_ms().saturating_sub(entry.at)).max() {
        let cause = "Its receiver is slow, or an earlier delivery holds it up.";
        problems.push(format!("{subject} is {} s late. {cause}", late / 1000));
    }

    problems
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_command_of_an_operator_repairs_a_failed_activity() {
        for (name, is_listed) in [("refund", false), ("discard activity/notify", true)] {
            let by_operator = HistoryEntry {
                name: name.into(),
                origin: EntryOrigin::Operator,
                ..HistoryEntry::default()
            };
            let failed = HistoryEntry {
                origin: EntryOrigin::Activity,
                source: Some("ship".into()),
                error: Some("the address is unknown".into()),
                ..HistoryEntry::default()
            };
            let problem = failed_activity(&[by_operator, failed]);
            assert_eq!(problem.is_some(), is_listed, "{name}");
        }
    }
}
