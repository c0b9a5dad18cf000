//! The operations on a running tree. Each one records what it may cause before it begins, because
//! its future may be dropped.

use std::future::pending;
use std::sync::Arc;

use futures_util::future::join_all;
use tokio::time::{Instant, sleep};
use treewarden_base::random::Random;
use treewarden_runtime::Failure;
use treewarden_supervisor::machine::Strategy;
use treewarden_supervisor::{
    AdminError, Child, Restart, Shutdown, Supervisor, SupervisorError, Target, Tree,
};

use super::children::{BadStart, Exit, Job, Recipe};
use super::plan::{Kind, Node, Plan, id_of, parent_of};
use super::world::{PARTITIONS, POOL, ROOT, World};
use super::{Fault, SECOND, pick};

#[derive(Clone, Debug)]
pub(super) enum Operation {
    /// Makes a child exit, and optionally makes its next start go wrong.
    Exit(String, Exit, Option<BadStart>),
    Spoil(String, BadStart),
    Kill(String),
    ShutDown(String),
    Terminate(String),
    /// Starts a child, and optionally makes that start go wrong.
    Restart(String, Option<BadStart>),
    Delete(String),
    Add(Node),
    /// Deletes a listed child, and adds another with its ID.
    Replace(Node),
    Spawn {
        path: String,
        is_aborted: bool,
    },
    /// Gives a subtree other limits, and its children other policies.
    Change(String, Plan),
    /// Changes a subtree while calls keep it busy.
    ChangeWhileBusy(String, Plan),
    /// Shuts a subtree or a pool down, and runs another operation while its work drains.
    InDrain(String, Box<Operation>),
    ChangeRoot,
    /// Gives a pool other limits.
    ChangePool(&'static str),
    Resize(&'static str, usize),
    Load,
    Outage,
    Look(String),
}

impl Operation {
    /// Chooses an operation on one of the supervisors at `focus`, so that those of a round meet.
    pub(super) fn random(random: &mut Random, world: &World, focus: &str) -> Self {
        use BadStart::{Declines, Fails, FailsPermanently, Hangs};
        if let Some(pool) = [POOL, PARTITIONS].into_iter().find(|pool| *pool == focus) {
            let worker = format!("{pool}/{}", random.below(5));
            return match random.below(12) {
                0 => Self::Kill(pool.into()),
                1 => Self::Exit(worker, Exit::Failure, None),
                2 => Self::Spoil(worker, pick(random, &[Fails, Hangs])),
                3 => Self::Load,
                4 => Self::ChangeRoot,
                5..=6 => Self::ChangePool(pool),
                7 => Self::InDrain(pool.into(), Self::Resize(pool, random.below(6)).into()),
                _ => Self::Resize(pool, random.below(6)),
            };
        }

        let mut nodes = world.nodes.lock().unwrap();
        let Kind::Subtree(plan) = nodes[focus].kind.clone() else {
            unreachable!("the focus is a supervisor");
        };
        let children: Vec<_> = nodes
            .values()
            .filter(|node| parent_of(&node.path) == focus)
            .collect();
        let node = children[random.below(children.len())].clone();
        let child = node.path.clone();
        let bad_start = pick(
            random,
            &[Fails, FailsPermanently, FailsPermanently, Hangs, Declines],
        );
        let new_path = format!("{focus}/new{}", nodes.len());
        let mut know = |node: Node| nodes.entry(node.path.clone()).or_insert(node).clone();

        match random.below(24) {
            0..=3 => Self::Exit(child, Exit::Failure, None),
            4..=5 => Self::Exit(child, Exit::Failure, Some(bad_start)),
            6 => Self::Exit(child, Exit::Normal, None),
            7 => Self::Spoil(child, bad_start),
            8 => Self::Kill(pick(random, &[&child, focus]).into()),
            9 => Self::ShutDown(focus.into()),
            10 => Self::Terminate(pick(random, &[&child, &child, focus]).into()),
            11 => Self::Restart(pick(random, &[&child, focus]).into(), None),
            12 => Self::Restart(child, Some(bad_start)),
            13 => Self::Delete(child),
            14 => Self::Add(know(Node::random(random, new_path, false))),
            15 if plan.strategy != Strategy::Dynamic => Self::Replace(node),
            16 => {
                let node = Node::new(new_path, Kind::Spawned, random.next_u64());
                let path = know(Node {
                    restart: Restart::Transient,
                    ..node
                })
                .path;
                Self::Spawn {
                    path,
                    is_aborted: random.one_in(3),
                }
            }
            17 => Self::Outage,
            18 => Self::Look(focus.into()),
            19 => Self::Change(focus.into(), plan),
            20 => Self::ChangeWhileBusy(focus.into(), plan),
            21 => Self::InDrain(focus.into(), Self::Change(focus.into(), plan).into()),
            _ => {
                let seed = random.next_u64();
                Self::Change(focus.into(), Plan { seed, ..plan })
            }
        }
    }

    pub(super) async fn run(self, world: Arc<World>) -> Result<(), Fault> {
        let tree = &world.tree;
        match self {
            Self::Exit(path, exit, next_start) => {
                world.note(|facts| {
                    facts.of(&path).may_have_returned |= matches!(exit, Exit::Normal)
                });
                let probe = world.probes.of(&path);
                *probe.next_start.lock().unwrap() = next_start;
                match tree.actor(&path) {
                    Ok(actor) => drop(actor.try_tell(Job::Exit(exit))),
                    Err(_) => drop(probe.exits.send(exit)),
                }
            }
            Self::Spoil(path, start) => {
                *world.probes.of(&path).next_start.lock().unwrap() = Some(start)
            }
            Self::Kill(path) => match (tree.supervisor(&path), tree.actor::<Job>(&path)) {
                (Ok(supervisor), _) => supervisor.kill(),
                (_, Ok(actor)) => actor.kill(),
                _ => {}
            },
            Self::ShutDown(path) => {
                if let Ok(supervisor) = tree.supervisor(&path) {
                    supervisor.shutdown().await;
                }
            }
            Self::Terminate(path) => terminate(&world, &path).await,
            Self::Restart(path, start) => {
                *world.probes.of(&path).next_start.lock().unwrap() = start;
                world.note(|facts| facts.of(&path).may_be_started = true);
                if let Some((parent, child)) = find(tree, &path).await {
                    let _ = parent.restart_child(child).await;
                }
            }
            Self::Delete(path) => delete(&world, &path).await,
            Self::Add(node) => add(&world, &node).await,
            Self::Replace(node) => {
                delete(&world, &node.path).await;
                add(&world, &node).await;
            }
            Self::Spawn { path, is_aborted } => spawn(&world, &path, is_aborted).await,
            Self::Change(path, plan) => {
                if let Ok(supervisor) = tree.supervisor(&path) {
                    let changed = supervisor.change(plan.changed(&path, &world.probes)).await;
                    return accepts_change(changed.err());
                }
            }
            Self::ChangeWhileBusy(path, plan) => {
                let change = Box::pin(Self::Change(path.clone(), plan).run(world.clone()));
                let change = async {
                    sleep(SECOND / 10).await;
                    change.await
                };
                return tokio::select! {
                    biased;
                    changed = change => changed,
                    _ = join_all([keep_busy(tree, &path), keep_busy(tree, &path)]) => Ok(()),
                };
            }
            Self::InDrain(path, operation) => {
                if let Ok(supervisor) = tree.supervisor(&path) {
                    supervisor.spawn_once("work", sleep(SECOND));
                    let during = async {
                        sleep(SECOND / 10).await;
                        Box::pin(operation.run(world.clone())).await
                    };
                    return tokio::join!(biased; supervisor.shutdown(), during).1;
                }
            }
            Self::ChangePool(pool) => {
                if let Ok(supervisor) = tree.supervisor(pool) {
                    let limits = Supervisor::one_for_one(id_of(pool)).intensity(100, SECOND);
                    let changed = supervisor.change(limits).await;
                    return accepts_change(changed.err());
                }
            }
            Self::ChangeRoot => return accepts_change(tree.change(world.root.clone()).await.err()),
            Self::Resize(pool, size) => {
                world.note(|facts| facts.of(pool).resizes.push(None));
                let resized = match pool {
                    POOL => world.workers.resize(size).await,
                    _ => world.partitions.resize(size).await,
                };
                if resized.is_ok() {
                    world.note(|facts| facts.of(pool).resizes[0] = Some(size.max(1)));
                }
            }
            Self::Load => {
                let ask = |_| {
                    world
                        .workers
                        .router()
                        .ask(|reply| Job::Work(SECOND, reply))
                        .into_future()
                };
                join_all((0..8).map(ask)).await;
                let _ = world.partitions.of("key").try_tell(Job::Note);
            }
            Self::Outage => {
                let until = Instant::now() + 3 * SECOND;
                *world.probes.database_is_down_until.lock().unwrap() = Some(until);
            }
            Self::Look(path) => {
                let supervisor = tree
                    .supervisor(&path)
                    .or_else(|_| tree.supervisor(ROOT))
                    .unwrap();
                let _ = supervisor.count_children().await;
                let _ = supervisor.read().totals();
            }
        }
        Ok(())
    }
}

/// Keeps a supervisor busy with slow starts that fail, and therefore add no child.
async fn keep_busy(tree: &Tree, path: &str) {
    let slow = Child::task("slow", |cx| async move {
        let _not_ready = cx;
        sleep(SECOND / 2).await;
        Err(Failure::msg("no connection"))
    });
    while let Ok(supervisor) = tree.supervisor(path)
        && let Err(AdminError::StartFailed(_)) = supervisor.start_child(slow.clone()).await
    {}
}

fn accepts_change(error: Option<SupervisorError>) -> Result<(), Fault> {
    match error {
        None | Some(AdminError::ShuttingDown) => Ok(()),
        Some(error) => Err(Fault::new("a valid change is accepted", error)),
    }
}

/// Returns the supervisor of a child, and the child's key, by which even a dynamic child is found.
async fn find(tree: &Tree, path: &str) -> Option<(Tree, Target)> {
    let parent = tree.supervisor(parent_of(path)).ok()?;
    let children = parent.which_children().await.ok()?;
    let child = children.iter().find(|child| *child.id == *id_of(path))?;
    Some((parent, child.key.into()))
}

async fn terminate(world: &World, path: &str) {
    world.note(|facts| facts.of(path).may_be_terminated = true);
    if let Some((parent, child)) = find(&world.tree, path).await
        && parent.terminate_child(child).await.is_ok()
    {
        world.note(|facts| facts.of(path).was_terminated = true);
    }
}

async fn delete(world: &World, path: &str) {
    world.note(|facts| facts.replaceable.extend([path.into()]));
    terminate(world, path).await;
    if let Some((parent, child)) = find(&world.tree, path).await {
        let _ = parent.delete_child(child).await;
    }
}

async fn add(world: &World, node: &Node) {
    world.note(|facts| facts.of(&node.path).may_be_started = true);
    if let Ok(parent) = world.tree.supervisor(parent_of(&node.path)) {
        let _ = parent.start_child(node.child(&world.probes)).await;
    }
}

async fn spawn(world: &World, path: &str, is_aborted: bool) {
    let Ok(parent) = world.tree.supervisor(parent_of(path)) else {
        return;
    };
    world.note(|facts| {
        facts.of(path).may_be_started = true;
        facts.of(path).may_be_terminated |= is_aborted;
    });

    let random = &mut Random::new(world.nodes.lock().unwrap()[path].seed);
    let recipe = Recipe::new(path, random, &world.probes);
    let id = id_of(path);
    let spawned = match random.below(3) {
        0 => parent.spawn(id, move || recipe.clone().run(pending())),
        1 => parent
            .spawn(id, move || recipe.clone().run(pending()))
            .intake(),
        _ => parent.spawn_with_token(id, move |stop| recipe.clone().run(stop.cancelled_owned())),
    };
    let spawned = spawned.shutdown(Shutdown::Timeout(SECOND));
    parent.spawn_once("work", sleep(SECOND));

    if is_aborted {
        spawned.abort();
        if !spawned.is_finished() {
            spawned.await;
        }
    }
}
