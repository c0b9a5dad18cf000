//! The driver of the [`Planner`]. Each node runs it, and the holder of a singleton sends the orders.

use std::{collections::BTreeMap, future::pending, sync::Arc};

use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};
use treewarden_base::random::{Random, fresh_seed};
use treewarden_cluster::{
    Node,
    groups::{Change, Changes},
    internal::{BUCKET_PREFIX, Participation},
    membership::{Candidacy, DownReason, MemberInfo, Metadata, NodeId, State},
    singleton::{SingletonCommand, SingletonConfig},
};
use treewarden_runtime::Failure;
use treewarden_supervisor::TaskContext;

use super::{
    Settings, orders,
    plan::{Planner, Standing},
    protocol::{Outcome, host_singleton},
};
use crate::succession::Succession;

/// The state of the active coordinator. Dropping it cancels its orders.
struct Term {
    orders: JoinSet<(NodeId, Outcome)>,
    changes: Changes,
}

pub(super) async fn serve(cx: TaskContext, settings: Arc<Settings>) -> Result<(), Failure> {
    let node = &settings.node;
    let mut election = node.singleton_of_tree(&settings.name, settings.config.clone())?;
    // Each host runs a coordinator, and stops it first. Its candidates are therefore the hosts that
    // can take buckets.
    let succession = Succession::follow(node, &election, &cx);
    let mut planner = Planner::new(settings.config.margin, settings.move_interval);
    let mut events = node.events();
    let mut term: Option<Term> = None;
    let mut random = Random::new(fresh_seed());
    let started = Instant::now();
    cx.ready();

    loop {
        events.skip_waiting();
        let now = started.elapsed();
        planner.observe(now, &standings(&settings));
        if let Some(term) = &mut term {
            if node.groups().was_held(&settings.name) {
                planner.note_earlier_hosts();
            }
            for (there, order) in planner.plan(now) {
                // The choice is random, because the link of any other host may be broken too.
                let me = node.id();
                let others = planner.responsive_hosts();
                let others = others.filter(|other| **other != me && **other != there);
                let detour = others.min_by_key(|_| random.next_u64()).cloned();

                let settings = settings.clone();
                term.orders.spawn(async move {
                    let outcome = orders::send(&settings, &there, order, detour).await;
                    (there, outcome)
                });
            }
        }

        let due = planner.poll_timeout(now);
        let timeout = async {
            match due {
                Some(due) => sleep(due - now).await,
                None => pending().await,
            }
        };
        tokio::select! {
            biased;
            () = cx.cancelled() => break,
            command = election.next() => match command {
                Some(SingletonCommand::Begin(_)) => {
                    tracing::info!(keyed = &*settings.name, "this node now assigns the keys");
                    planner.observe(started.elapsed(), &standings(&settings));
                    planner.begin_term();
                    term = Some(Term {
                        orders: JoinSet::new(),
                        changes: node.groups().changes(),
                    });
                }
                Some(SingletonCommand::Stop) => {
                    term = None;
                    election.stopped();
                }
                None => break,
            },
            () = next_news(term.as_mut(), &mut planner, started) => {}
            Some(_) = events.next() => {}
            () = timeout => {}
        }
    }

    drop(term);
    succession.step_down();
    election.resign();

    // If the node has stopped, the enclosing tree may still have other work.
    cx.cancelled().await;
    Ok(())
}

/// Waits for a report, or for a host to withdraw the name of a bucket. Cancel safe.
async fn next_news(term: Option<&mut Term>, planner: &mut Planner, started: Instant) {
    let Some(term) = term else {
        return pending().await;
    };
    loop {
        tokio::select! {
            biased;
            Some(Ok((there, outcome))) = term.orders.join_next() => {
                let now = started.elapsed();
                return match outcome {
                    Outcome::Reported(report) => planner.reported(now, &there, Some(report)),
                    Outcome::Unknown => planner.reported(now, &there, None),
                };
            }
            Some(change) = term.changes.next() => {
                if matches!(change, Change::Name { name, holder: None } if name.starts_with(BUCKET_PREFIX)) {
                    return planner.refresh();
                }
            }
            else => pending().await,
        }
    }
}

fn standings(settings: &Settings) -> BTreeMap<NodeId, Standing> {
    let node: &Node = &settings.node;
    let of_member = |member: MemberInfo| (member.id.clone(), standing_of(&member, settings));
    let mut all: BTreeMap<_, _> = node.members().into_iter().map(of_member).collect();
    let mine = standing_by(&node.agent().metadata(), &settings.config);
    all.insert(node.id(), mine);
    all
}

fn standing_of(member: &MemberInfo, settings: &Settings) -> Standing {
    let singleton = Candidacy::hash(&host_singleton(&settings.name, &member.id));

    // A host withdraws its candidacy only after its actors have stopped.
    let is_host = Participation::of(&member.record, singleton) != Participation::Absent;

    match member.state {
        _ if !is_host => Standing::Stopped,
        State::Down(DownReason::Left) => Standing::Stopped,
        State::Down(_) => Standing::Down,
        State::Unreachable => Standing::Unreachable,
        State::Alive | State::Suspect => standing_by(&member.record.metadata, &settings.config),
    }
}

fn standing_by(metadata: &Metadata, config: &SingletonConfig) -> Standing {
    let is_missing = |role: &String| !metadata.roles.contains(role);
    let lacks_role = config.role.as_ref().is_some_and(is_missing);
    if lacks_role {
        Standing::WithoutRole
    } else if metadata.is_draining() {
        Standing::Draining
    } else if metadata.is_cordoned() {
        Standing::Cordoned
    } else {
        Standing::Available
    }
}
