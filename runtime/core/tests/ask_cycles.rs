//! Actors that wait for each other's replies are reported.

use std::time::Duration;

use tokio::time::sleep;
use tracing::Level;
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Reply, System};
use treewarden_testkit::LogCapture;

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3600);

struct Peer;

enum Job {
    Ping(Reply<()>),
    /// Sleeps, and then pings the other peer with a timeout of two hours.
    Call(Duration, ActorRef<Job>),
    Sleep(Duration),
}

impl Actor for Peer {
    type Msg = Job;
    type Error = Failure;

    async fn handle(&mut self, job: Job, _: &mut Context<Self>) -> Result<(), Failure> {
        match job {
            Job::Ping(reply) => reply.send(()),
            Job::Call(delay, other) => {
                sleep(delay).await;
                let _ = other.ask(Job::Ping).timeout(2 * HOUR).await;
            }
            Job::Sleep(time) => sleep(time).await,
        }
        Ok(())
    }
}

fn peers(system: &System, count: usize) -> Vec<ActorRef<Job>> {
    let spawn = |number| system.spawn_named(format!("p{number}"), Peer).unwrap();
    (0..count).map(spawn).collect()
}

#[tokio::test(start_paused = true)]
async fn cycle_is_reported_once_within_ten_seconds_of_its_last_ask() {
    // Some asks begin long after their handlers, and some at the moment of a sweep.
    for delays in [
        &[1, 1][..],
        &[1, 5],
        &[1, 9],
        &[1, 600],
        &[90, 1, 30],
        &[1; 50],
    ] {
        let log = LogCapture::start(Level::WARN);
        let system = System::new("test");
        let peers = peers(&system, delays.len());
        for (number, delay) in delays.iter().enumerate() {
            let next = peers[(number + 1) % peers.len()].clone();
            peers[number]
                .try_tell(Job::Call(*delay * SECOND, next))
                .unwrap();
        }

        sleep((delays.iter().max().unwrap() + 10) * SECOND).await;
        let lines = log.take();
        assert_eq!(lines.len(), 1, "{delays:?}: {lines:?}");
        let step = "/p0 asks /p1 (runtime::ask_cycles::Job::Ping)";
        assert!(lines[0].message.contains(step), "{lines:?}");
        let snapshot = system.snapshot();
        assert!(
            snapshot
                .find("/p0/deadlock")
                .unwrap()
                .state
                .starts_with(step)
        );
        assert!(snapshot.find("/p1/deadlock").is_some());

        sleep(3 * HOUR).await;
        assert!(log.take().is_empty());
        assert!(!system.snapshot().to_string().contains("deadlock"));
    }
}

#[tokio::test(start_paused = true)]
async fn slow_asks_in_alternating_directions_are_no_cycle() {
    let log = LogCapture::start(Level::WARN);
    let peers = peers(&System::new("test"), 2);
    for [asker, target] in [[0, 1], [1, 0]] {
        peers[target].try_tell(Job::Sleep(HOUR)).unwrap();
        peers[asker]
            .try_tell(Job::Call(SECOND, peers[target].clone()))
            .unwrap();
        peers[asker].ask(Job::Ping).await.unwrap();
    }
    assert!(log.take().is_empty());
}

#[tokio::test(start_paused = true)]
async fn reported_cycle_leaves_no_task_that_would_advance_a_paused_clock() {
    let peers = peers(&System::new("test"), 2);
    peers[0]
        .try_tell(Job::Call(SECOND, peers[1].clone()))
        .unwrap();
    peers[1]
        .try_tell(Job::Call(SECOND, peers[0].clone()))
        .unwrap();
    sleep(20 * SECOND).await;
    let metrics = tokio::runtime::Handle::current().metrics();
    assert_eq!(metrics.num_alive_tasks(), peers.len());
}
