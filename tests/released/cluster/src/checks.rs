//! Everything that a node does with others, done with each.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden::cluster::Node;
use treewarden::cluster::membership::{NodeId, State};
use treewarden::cluster::remote::{Lane, RemoteRef};
use treewarden::placement;
use treewarden::prelude::*;

use crate::desk::Word;

/// Longest time for anything. On an idle machine all of it takes a few seconds.
const LIMIT: Duration = Duration::from_secs(60);

/// Whose notices have arrived.
pub type Heard = Arc<Mutex<BTreeSet<String>>>;

/// Returns once everything works with `members`, of which this node is one.
///
/// # Errors
///
/// What does not, or not in time.
pub async fn all(
    node: &Arc<Node>,
    me: &str,
    members: &[&str],
    heard: &Heard,
) -> Result<(), Failure> {
    let expected: BTreeSet<String> = members.iter().map(|&name| name.to_owned()).collect();
    heard
        .lock()
        .unwrap_or_else(|poisoned| poisoned.into_inner())
        .clear();

    until("members", &expected, || {
        let alive = node
            .members()
            .into_iter()
            .filter(|member| member.state == State::Alive);
        let others = alive.map(|member| member.id.name.to_string());
        others.chain([me.to_owned()]).collect()
    })
    .await?;
    for member in node.members() {
        if member.state == State::Alive {
            let with = |why: Failure| Failure::msg(format!("{me} with {}: {why}", member.id.name));
            messages(node, me, &member.id).await.map_err(with)?;
            children(node, me, &member.id).await.map_err(with)?;
        }
    }
    until("members of a group", &expected, || found(node, "desks")).await?;
    for name in members {
        let name = format!("desk of {name}");
        let looked_up = [name.clone()].into();
        until("names", &looked_up, || match node.groups().whereis(&name) {
            Some(found) if found.is_reachable => [name.clone()].into(),
            _ => BTreeSet::new(),
        })
        .await?;
    }
    until("notices", &expected, || {
        let heard = heard
            .lock()
            .unwrap_or_else(|poisoned| poisoned.into_inner());
        heard.iter().cloned().chain([me.to_owned()]).collect()
    })
    .await?;
    // They may be on their way from one node to another.
    count(node, &expected, "office", 1).await?;
    count(node, &expected, "kept", 2).await
}

async fn messages(node: &Node, me: &str, to: &NodeId) -> Result<(), Failure> {
    let desk: RemoteRef<Word> = node.remote(to, "desk");
    let sent: Vec<u64> = (0..200).collect();
    for number in &sent {
        let note = Word::Note {
            from: me.to_owned(),
            number: *number,
        };
        timeout(LIMIT, desk.tell(note)).await?.map_err(said)?;
    }
    let take = |reply| Word::Noted {
        from: me.to_owned(),
        reply,
    };
    let noted = desk.ask(take).timeout(LIMIT).await?;
    expect("told", &sent, &noted)?;

    let note = Word::Note {
        from: me.to_owned(),
        number: 1,
    };
    desk.deliver(note).timeout(LIMIT).await.map_err(said)?;
    let take = |reply| Word::Noted {
        from: me.to_owned(),
        reply,
    };
    expect("delivered", &vec![1], &desk.ask(take).timeout(LIMIT).await?)?;

    // Both ways in fragments.
    let long = vec![7; 300_000];
    let sent = long.clone();
    let back = desk
        .on(Lane::Bulk)
        .ask(move |reply| Word::Echo(sent, reply))
        .timeout(LIMIT)
        .await?;
    expect("bytes", &long.len(), &back.len())
}

/// Starts a desk there, hears of its end, finds it started anew, and stops it.
async fn children(node: &Node, me: &str, there: &NodeId) -> Result<(), Failure> {
    let id = format!("from {me}");
    let desk = placement::start::<Word>(node, there, "desk", &id, &(), LIMIT).await?;
    let mut monitor = desk.monitor();
    let place = desk.ask(Word::Where).timeout(LIMIT).await?;
    expect("place", &there.name.to_string(), &place)?;
    // The monitor has a link of its own, so it may come there after the first failure.
    let heard = async {
        loop {
            timeout(LIMIT, desk.tell(Word::Fail)).await?.map_err(said)?;
            if let Ok(heard) = timeout(Duration::from_secs(1), monitor.next()).await {
                return heard.ok_or(Failure::msg("the monitor has ended"));
            }
        }
    };
    timeout(LIMIT, heard).await??;
    desk.ask(Word::Where).timeout(LIMIT).await?;
    expect(
        "stopped",
        &true,
        &placement::stop(node, there, &id, LIMIT).await?,
    )
}

/// Waits until `count` members of a group are found, on nodes that are `expected`, and all of them answer.
async fn count(
    node: &Node,
    expected: &BTreeSet<String>,
    group: &str,
    count: usize,
) -> Result<(), Failure> {
    let deadline = Instant::now() + LIMIT;
    loop {
        let mut answers = Vec::new();
        for member in node.groups().members::<Word>(group) {
            // It may have moved since it was found.
            let member = treewarden::cluster::ActorHandle::from(member);
            let asked = member.ask(Word::Where).timeout(Duration::from_secs(1));
            answers.extend(asked.await);
        }
        if answers.len() == count && answers.iter().all(|place| expected.contains(place)) {
            return Ok(());
        }
        if Instant::now() > deadline {
            return Err(Failure::msg(format!(
                "{group}: {count} expected, found on {answers:?}"
            )));
        }
        sleep(Duration::from_millis(50)).await;
    }
}

fn found(node: &Node, group: &str) -> BTreeSet<String> {
    let found = node
        .groups()
        .addresses(group)
        .into_iter()
        .filter(|found| found.is_reachable);
    found
        .map(|found| found.address.node.name.to_string())
        .collect()
}

async fn until(
    what: &str,
    expected: &BTreeSet<String>,
    look: impl Fn() -> BTreeSet<String>,
) -> Result<(), Failure> {
    let deadline = Instant::now() + LIMIT;
    while look() != *expected {
        if Instant::now() > deadline {
            return expect(what, expected, &look());
        }
        sleep(Duration::from_millis(20)).await;
    }
    Ok(())
}

fn expect<T: PartialEq + std::fmt::Debug>(
    what: &str,
    expected: &T,
    found: &T,
) -> Result<(), Failure> {
    if expected == found {
        Ok(())
    } else {
        Err(Failure::msg(format!(
            "{what}: {expected:?} expected, {found:?} found"
        )))
    }
}

fn said(why: impl Display) -> Failure {
    Failure::msg(why.to_string())
}
