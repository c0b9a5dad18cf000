//! A model of a tree's whole life, through the public API.
//!
//! A life has several rounds. In each, a few operations race on one supervisor, so that they arrive
//! during starts, backoffs and stops, and some of their futures are dropped. The tree then becomes
//! quiet, and `judge` checks it. The last round races with the end of the tree. `stop_order` checks
//! the timing of that end, and `inputs` checks that no public function is missing here. As many
//! lives again have no setting at all; see `plain`.

mod children;
mod inputs;
mod judge;
mod operations;
mod pipeline;
mod plain;
mod plan;
mod world;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::broadcast;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use treewarden_base::random::Random;
use treewarden_runtime::Failure;
use treewarden_supervisor::{Autoscale, Child, ShutdownPlan, ShutdownReport, TreeEvent};
use treewarden_test_support::seeds::{for_seeds, seeds};

use self::judge::judge;
use self::operations::Operation;
use self::plan::{Kind, short_delay};
use self::world::{PARTITIONS, POOL, STORE, World};

const SECOND: Duration = Duration::from_secs(1);
/// Longer than any correct operation.
const LONG: Duration = Duration::from_secs(300);
const ROUNDS: usize = 4;
const SEEDS: u64 = 100;

/// A violated invariant.
#[derive(Debug)]
struct Fault {
    invariant: &'static str,
    seen: String,
}

impl Fault {
    fn new(invariant: &'static str, seen: impl Display) -> Self {
        let seen = seen.to_string();
        Fault { invariant, seen }
    }
}

fn require(holds: bool, invariant: &'static str, seen: impl Display) -> Result<(), Fault> {
    if holds {
        Ok(())
    } else {
        Err(Fault::new(invariant, seen))
    }
}

fn pick<T: Clone>(random: &mut Random, choices: &[T]) -> T {
    choices[random.below(choices.len())].clone()
}

/// Prints a step of the life, if one seed is replayed.
fn trace(step: impl Display) {
    if seeds(SEEDS).count() == 1 {
        println!("{step}");
    }
}

#[test]
fn tree_keeps_its_invariants_throughout_its_life() {
    let faults = Mutex::new(BTreeMap::<_, BTreeMap<_, _>>::new());
    for_seeds(SEEDS, |seed| {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_time().start_paused(true).build().unwrap();
        if let Err(Fault { invariant, seen }) = runtime.block_on(live(&mut Random::new(seed))) {
            faults
                .lock()
                .unwrap()
                .entry(invariant)
                .or_default()
                .insert(seed, seen);
        }
    });

    let faults = faults.into_inner().unwrap();
    for (invariant, seeds) in &faults {
        println!(
            "\"{invariant}\" is violated by {} seeds, such as:",
            seeds.len()
        );
        for (seed, seen) in seeds.iter().take(3) {
            println!("  TREEWARDEN_SEED={seed}: {seen}");
        }
    }
    assert!(faults.is_empty());
}

async fn live(random: &mut Random) -> Result<(), Fault> {
    let world = World::start(random).await;
    let mut events = world.tree.events();
    world.note(|facts| {
        // The start of the tree counts as the first round.
        for path in world.nodes.lock().unwrap().keys() {
            facts.of(path).may_be_started = true;
        }
    });
    settle(&world, &mut events).await?;

    let scaler = random.one_in(4).then(|| scale(&world));
    for _ in 0..ROUNDS {
        if scaler.is_some() {
            world.note(|facts| facts.of(POOL).resizes.push(None));
        }
        // The store may be recycled while a task of its own still needs it.
        let store = world.tree.actor(STORE).unwrap();
        let _ = store.try_tell(children::Job::CallBack);
        world.pipeline.feed_and_fail(&world.tree);
        finish(operate(random, &world)).await?;
        settle(&world, &mut events).await?;
        world.pipeline.judge("a restart")?;
        let replies = children::work(&store).await;
        require(replies, "a running actor replies", STORE)?;
        let has_ended = scaler.as_ref().is_some_and(JoinHandle::is_finished);
        require(!has_ended, "an autoscaler runs as long as its tree", POOL)?;
    }

    let operations = operate(random, &world);
    let report = timeout(LONG, end(random, &world)).await;
    let report =
        report.map_err(|_| Fault::new("every operation returns", "the end of the tree"))??;
    finish(operations).await?;
    let _ = note_events(&world, &mut events);
    if let Some(scaler) = scaler {
        require(
            timeout(LONG, scaler).await.is_ok(),
            "an autoscaler ends with its tree",
            POOL,
        )?;
    }
    judge_end(&world, report)
}

fn scale(world: &World) -> JoinHandle<()> {
    let workers = world.workers.clone();
    let autoscale = Autoscale::between(2, 4).target(1.0).every(SECOND / 2);
    let autoscale = autoscale.grow_pause(SECOND).cool_down(4 * SECOND);
    tokio::spawn(async move { workers.scale_by_load(autoscale).await })
}

/// Begins the operations of one round.
fn operate(random: &mut Random, world: &Arc<World>) -> JoinSet<Result<(), Fault>> {
    let mut supervisors = vec![POOL.to_owned(), PARTITIONS.to_owned()];
    for node in world.nodes.lock().unwrap().values() {
        if let Kind::Subtree(_) = node.kind {
            supervisors.extend([node.path.clone(), node.path.clone()]);
        }
    }
    let focus = pick(random, &supervisors);

    let mut operations = JoinSet::new();
    let mut delay = Duration::ZERO;
    for _ in 0..1 + random.below(5) {
        let operation = Operation::random(random, world, &focus);
        let dropped_after = random.one_in(5).then(|| short_delay(random));
        delay += short_delay(random);
        let world = world.clone();
        operations.spawn(async move {
            sleep(delay).await;
            trace(format_args!(
                "after {delay:?}, dropped after {dropped_after:?}: {operation:?}"
            ));
            match timeout(dropped_after.unwrap_or(LONG), operation.clone().run(world)).await {
                Ok(result) => result,
                Err(_) => require(
                    dropped_after.is_some(),
                    "every operation returns",
                    format_args!("{operation:?}"),
                ),
            }
        });
    }
    operations
}

async fn finish(operations: JoinSet<Result<(), Fault>>) -> Result<(), Fault> {
    operations.join_all().await.into_iter().collect()
}

fn note_events(world: &World, events: &mut broadcast::Receiver<TreeEvent>) -> Result<(), Fault> {
    let nodes = world.nodes.lock().unwrap();
    while !events.is_empty() {
        let event = events
            .try_recv()
            .map_err(|lag| Fault::new("a tree becomes quiet", lag))?;
        trace(format_args!("    {event}"));
        world.facts.lock().unwrap().note_event(event, &nodes)?;
    }
    Ok(())
}

/// Waits until the tree is quiet and correct. Recycling never ends, so a check may fall into a
/// restart. A fault lasts, and fails all checks.
async fn settle(world: &World, events: &mut broadcast::Receiver<TreeEvent>) -> Result<(), Fault> {
    sleep(4 * SECOND).await;
    for probe in world.probes.all().values() {
        *probe.next_start.lock().unwrap() = None;
    }

    let mut verdict = Ok(());
    for _ in 0..60 {
        // Unlike all other times, this is no multiple of 100 ms.
        sleep(Duration::from_millis(1013)).await;
        note_events(world, events)?;
        verdict = judge(world).await;
        if verdict.is_ok() {
            break;
        }
    }
    trace(world.tree.inspect());
    verdict
}

/// Ends the tree in one of the possible ways, while requests keep arriving.
async fn end(random: &mut Random, world: &Arc<World>) -> Result<Option<ShutdownReport>, Fault> {
    let tree = &world.tree;
    let stopping = CancellationToken::new();
    tree.cancel_on_stop(stopping.clone());
    let (more_clients, listener) = tokio::sync::mpsc::channel(8);
    let (requests, store) = (world.requests.clone(), tree.actor(STORE).unwrap());
    tree.serve("second", listener, move |(), _| {
        requests.accept(store.clone())
    });

    if random.one_in(4) {
        world.jobs.spawn_burst_at_stop(tree);
    }

    let (knock, clients) = (world.knock.clone(), world.clients.clone());
    let has_requests = !random.one_in(3);
    tokio::spawn(async move {
        for _ in 0..20 {
            if has_requests {
                knock.notify_one();
                let _ = (clients.try_send(()), more_clients.try_send(()));
            }
            sleep(SECOND * 7 / 10).await;
        }
    });
    sleep(short_delay(random) + short_delay(random) + random.duration_below(SECOND / 10)).await;

    // The end may meet the restart of the store. A request could time out during that restart.
    if !has_requests {
        let _ = tree
            .actor(STORE)
            .unwrap()
            .try_tell(children::Job::Exit(children::Exit::Failure));
        sleep(short_delay(random) + SECOND / 20).await;
    }

    // Jobs may wait behind the start of a sibling.
    if random.one_in(4) {
        let slow = Child::task("slow", |cx| async move {
            sleep(SECOND / 2).await;
            cx.ready();
            cx.cancelled().await;
            Ok::<(), Failure>(())
        });
        let busy = tree.clone();
        tokio::spawn(async move { busy.start_child(slow).await });
        sleep(SECOND / 20).await;
        world.jobs.spawn_burst(tree);
    }

    trace("the end");
    world.requests.note(&tree.actor(STORE).unwrap());
    world.pipeline.feed(tree);
    let way = random.below(8);
    let report = match way {
        0 => {
            tree.kill();
            tree.wait().await;
            None
        }
        1 => {
            tree.system().shutdown().await;
            Some(tree.shutdown().await)
        }
        2 => {
            let plan = ShutdownPlan::new()
                .phase("first", SECOND)
                .action("wait", sleep(SECOND / 10));
            plan.child("left").run(tree).await;
            Some(tree.shutdown().await)
        }
        5 => {
            // The hand-written listener has no step that drains its requests.
            let plan = ShutdownPlan::new().child("listener");
            let plan = plan
                .phase("requests", LONG)
                .action("wait", sleep(4 * SECOND));
            let plan = plan.phase("front", LONG).child("server").child("second");
            let report = plan.phase("back", LONG).child(STORE).run(tree).await;
            report.is_clean().then_some(report.tree)
        }
        3 => tree.run_until(async {}).await.ok(),
        4 => {
            let token = CancellationToken::new();
            token.cancel();
            tree.shutdown_when(&token).await
        }
        _ => {
            let _ = timeout(short_delay(random), tree.shutdown()).await;
            Some(tree.shutdown().await)
        }
    };
    stopping.cancelled().await;

    // A kill has no order, and one of the plans stops the store early.
    if !matches!(way, 0 | 5) {
        judge_order(world)?;
    }
    Ok(report)
}

/// Checks that the store has outlived all other workers, which are below its later siblings.
fn judge_order(world: &World) -> Result<(), Fault> {
    let store = *world.probes.of(STORE).last_end.lock().unwrap();
    let Some(store) = store.filter(|end| end.is_stop) else {
        return Ok(());
    };
    for (path, probe) in world.probes.all() {
        let end = *probe.last_end.lock().unwrap();
        require(
            end.is_none_or(|end| end.at <= store.at),
            "a shutdown stops no child before a later sibling",
            path,
        )?;
    }
    Ok(())
}

fn judge_end(world: &World, report: Option<ShutdownReport>) -> Result<(), Fault> {
    for (path, probe) in world.probes.all() {
        require(
            !probe.has_overrun.load(SeqCst),
            "a start ends by its deadline",
            &path,
        )?;
        require(
            probe.live.load(SeqCst) == 0,
            "nothing outlives its tree",
            path,
        )?;
    }
    if report.is_some_and(|report| report.is_clean()) {
        world.pipeline.judge("the shutdown")?;
        let accepted = world.requests.accepted.load(SeqCst);
        let completed = world.requests.completed.load(SeqCst);
        let stored = world.probes.of(STORE).notes_handled.load(SeqCst);
        let seen = format_args!("{accepted} accepted, {completed} completed, {stored} stored");
        require(
            accepted == completed,
            "a clean report means that no request has failed",
            seen,
        )?;
        require(
            completed == stored,
            "a clean report means that no message was lost",
            seen,
        )?;
        require(
            world.jobs.lost() == 0,
            "a clean report means that every job has completed",
            format_args!("{} lost", world.jobs.lost()),
        )?;
    }
    Ok(())
}
