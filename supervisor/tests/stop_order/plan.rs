//! The description of a random tree.

use std::time::Duration;

use treewarden_base::random::Random;
use treewarden_supervisor::Shutdown;
use treewarden_supervisor::machine::Strategy;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Way {
    Shutdown,
    StopByParent,
    GivingUp,
    GroupRestart,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Kind {
    Actor,
    Task,
    Future,
    JoinHandle,
    TokenLoop,
    /// A loop without a token, which never returns.
    EndlessLoop,
    /// A loop without a token, which returns when the closure of the next child is dropped.
    Writer,
    Server,
    /// A handwritten accept loop, which is dropped at once.
    AcceptLoop,
}

impl Kind {
    pub(super) fn is_intake(self) -> bool {
        matches!(self, Kind::Server | Kind::AcceptLoop)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Worker {
    pub(super) name: String,
    pub(super) kind: Kind,
    /// For intake, this and `needs` apply to each connection.
    pub(super) shutdown: Shutdown,
    /// The duration of its cleanup.
    pub(super) needs: Duration,
    pub(super) is_listed: bool,
    pub(super) is_in_backoff: bool,
    pub(super) restart: Option<Restarting>,
    pub(super) declared_intake: Option<DeclaredIntake>,
}

/// The state of an actor or a task that is declared as intake, when the tree is stopped.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum DeclaredIntake {
    Runs,
    /// It has been recycled, and its successor is still starting.
    IsRecycled,
}

/// A restart of a task that is in progress when the tree is stopped.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Restarting {
    Completes,
    /// Each start hangs until its timeout, and ignores a stop.
    Hangs,
}

#[derive(Debug)]
pub(super) enum Node {
    Worker(Worker),
    Subtree(Plan),
}

#[derive(Debug)]
pub(super) struct Plan {
    pub(super) name: String,
    pub(super) strategy: Strategy,
    pub(super) children: Vec<Node>,
}

fn pick<T: Copy>(random: &mut Random, choices: &[T]) -> T {
    choices[random.below(choices.len())]
}

impl Plan {
    pub(super) fn random(
        random: &mut Random,
        name: String,
        depth: u32,
        restarts_group: bool,
    ) -> Self {
        use Strategy::{Dynamic, OneForAll, OneForOne, RestForOne};
        let strategy = if restarts_group {
            pick(random, &[OneForAll, RestForOne])
        } else {
            pick(random, &[OneForOne, OneForAll, RestForOne, Dynamic])
        };

        let mut children = Vec::new();
        let listed = random.below(5);
        for number in 0..listed + random.below(3) {
            let name = format!("{name}-{number}");
            let is_listed = number < listed;
            if is_listed && depth > 0 && random.one_in(4) {
                children.push(Node::Subtree(Plan::random(random, name, depth - 1, false)));
                continue;
            }

            let may_fail = is_listed && matches!(strategy, OneForOne | Dynamic);
            let worker = Worker::random(random, name, is_listed, may_fail);
            if random.one_in(4) {
                children.push(Node::Worker(Worker {
                    name: format!("{}-writer", worker.name),
                    kind: Kind::Writer,
                    shutdown: Shutdown::Timeout(Duration::from_secs(1000)),
                    is_in_backoff: false,
                    ..worker
                }));
            }
            children.push(Node::Worker(worker));
        }
        Plan {
            name,
            strategy,
            children,
        }
    }

    /// Makes one task restart in each supervisor that restarts its children alone.
    pub(super) fn add_restarts(&mut self, random: &mut Random, may_be_busy: bool) {
        let mut is_free = may_be_busy && self.strategy == Strategy::OneForOne;
        for node in &mut self.children {
            match node {
                Node::Subtree(subtree) => subtree.add_restarts(random, true),
                Node::Worker(worker)
                    if is_free
                        && matches!(worker.kind, Kind::Actor | Kind::Task)
                        && !worker.is_in_backoff =>
                {
                    let hangs = worker.shutdown != Shutdown::BrutalKill && random.one_in(2);
                    worker.kind = Kind::Task;
                    worker.restart = Some(if hangs {
                        Restarting::Hangs
                    } else {
                        Restarting::Completes
                    });
                    is_free = false;
                }
                Node::Worker(_) => {}
            }
        }
    }

    /// Declares at most one actor or task of each supervisor as intake.
    pub(super) fn add_intake(&mut self, random: &mut Random) {
        let mut is_free = true;
        for node in &mut self.children {
            match node {
                Node::Subtree(subtree) => subtree.add_intake(random),
                Node::Worker(worker)
                    if is_free
                        && matches!(worker.kind, Kind::Actor | Kind::Task)
                        && !worker.is_in_backoff
                        && worker.restart.is_none() =>
                {
                    use DeclaredIntake::{IsRecycled, Runs};
                    worker.declared_intake = pick(random, &[None, Some(Runs), Some(IsRecycled)]);
                    if worker.declared_intake == Some(IsRecycled) {
                        worker.kind = Kind::Task;
                    }
                    is_free = worker.declared_intake.is_none();
                }
                Node::Worker(_) => {}
            }
        }
    }

    pub(super) fn workers(&self) -> impl Iterator<Item = &Worker> {
        self.children.iter().filter_map(|node| match node {
            Node::Worker(worker) => Some(worker),
            Node::Subtree(_) => None,
        })
    }
}

impl Worker {
    fn random(random: &mut Random, name: String, is_listed: bool, may_fail: bool) -> Self {
        use Kind::{AcceptLoop, Actor, EndlessLoop, Future, JoinHandle, Server, Task, TokenLoop};
        let kind = if is_listed && random.one_in(2) {
            pick(random, &[Actor, Task, Future, JoinHandle])
        } else {
            pick(random, &[TokenLoop, EndlessLoop, Server, AcceptLoop])
        };
        let shutdown = match random.below(5) {
            0 => Shutdown::BrutalKill,
            1 if kind != EndlessLoop => Shutdown::Infinity,
            _ => Shutdown::Timeout(Duration::from_secs(pick(random, &[2, 6, 30]))),
        };
        Worker {
            name,
            kind,
            shutdown,
            needs: Duration::from_secs(pick(random, &[1, 1, 3, 7])),
            is_listed,
            is_in_backoff: may_fail
                && matches!(kind, Task | TokenLoop | EndlessLoop)
                && random.one_in(3),
            restart: None,
            declared_intake: None,
        }
    }
}
