//! The misbehaving subtree: four actors that are never idle.

use std::thread;
use std::time::{Duration, Instant};

use treewarden_resilience::bulkhead::{Bulkhead, BulkheadConfig};
use treewarden_runtime::{
    Actor, ActorRef, Context, Dispatcher, ExitReason, Failure, SpawnOptions, System,
};

/// How the subtree misbehaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// Its actors send each other messages as fast as they can.
    Flood,
    /// Its handlers block their thread without using the CPU.
    Block,
    /// Its handlers compute without an await.
    Spin,
}

/// The bulkhead between the subtree and its neighbours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Wall {
    None,
    /// The subtree runs on a dedicated runtime with one worker.
    Dispatcher,
    /// Each of its actors has a dedicated thread.
    OwnThread,
    /// A pool with one permit lets only one of its actors run at a time, on the shared runtime.
    Permits,
}

impl Fault {
    pub(crate) const ALL: [Fault; 3] = [Fault::Flood, Fault::Block, Fault::Spin];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Fault::Flood => "flood",
            Fault::Block => "block",
            Fault::Spin => "spin",
        }
    }
}

impl Wall {
    pub(crate) const ALL: [Wall; 4] =
        [Wall::None, Wall::Dispatcher, Wall::OwnThread, Wall::Permits];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Wall::None => "none",
            Wall::Dispatcher => "dispatcher",
            Wall::OwnThread => "own thread",
            Wall::Permits => "permits",
        }
    }

    fn placement(self) -> Dispatcher {
        match self {
            Wall::None | Wall::Permits => Dispatcher::Caller,
            Wall::Dispatcher => Dispatcher::Dispatcher(DISPATCHER.into()),
            Wall::OwnThread => Dispatcher::OwnThread,
        }
    }
}

/// The name of the subtree's dedicated runtime.
pub(crate) const DISPATCHER: &str = "subtree";

/// The number of misbehaving actors: twice the number of workers available to them.
const ACTORS: usize = 4;

/// How long a handler blocks or spins.
const HOLD: Duration = Duration::from_millis(10);

struct Culprit {
    fault: Fault,
    permits: Option<Bulkhead>,
}

/// Makes an actor misbehave once, and send itself this message again.
struct Again;

impl Actor for Culprit {
    type Msg = Again;
    type Error = Failure;

    async fn handle(&mut self, _: Again, cx: &mut Context<Self>) -> Result<(), Failure> {
        let _permit = match &self.permits {
            Some(permits) => Some(permits.acquire(0).await?),
            None => None,
        };
        match self.fault {
            Fault::Flood => {
                // Sending two messages for each one handled fills the mailbox and keeps it full.
                let _full = cx.myself().try_tell(Again);
            }
            Fault::Block => thread::sleep(HOLD),
            Fault::Spin => {
                let end = Instant::now() + HOLD;
                while Instant::now() < end {
                    std::hint::spin_loop();
                }
            }
        }
        let _full = cx.myself().try_tell(Again);
        Ok(())
    }
}

/// The running subtree.
pub(crate) struct Subtree(Vec<ActorRef<Again>>);

impl Subtree {
    /// Starts the subtree. Call it within a runtime, which the subtree uses unless `wall` moves it.
    pub(crate) fn start(system: &System, fault: Fault, wall: Wall) -> Self {
        let permits = (wall == Wall::Permits).then(|| {
            let pool = BulkheadConfig::new(1).waiting_max(ACTORS as u32).build();
            pool.expect("in bounds")
        });
        let culprits = (0..ACTORS).map(|_| {
            let culprit = Culprit {
                fault,
                permits: permits.clone(),
            };
            let options = SpawnOptions::new().dispatcher(wall.placement());
            let culprit = system.spawn_with(options, culprit);
            let culprit = culprit.expect("the dispatcher exists, and the system gives threads");
            let begun = culprit.try_tell(Again);
            assert!(begun.is_ok(), "there is room for the first");
            culprit
        });
        Self(culprits.collect())
    }

    /// Stops the subtree, and waits for the handlers that cannot be interrupted.
    pub(crate) async fn stop(self) {
        for culprit in &self.0 {
            culprit.stop();
        }
        for culprit in &self.0 {
            let reason = culprit.closed().await;
            assert!(matches!(reason, ExitReason::Normal), "{reason}");
        }
    }
}
