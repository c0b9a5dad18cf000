//! Tells through remote references, from and to a node that leaves.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};
use treewarden_cluster::ActorHandle;
use treewarden_cluster::remote::{
    Lane, LinkCount, RemoteAskError, RemoteMessage, RemoteRef, RemoteTellError,
};
use treewarden_runtime::{Actor, Context, Failure, Reply};

use super::cluster::{Cluster, Kind, SECOND, Stop, past_deadline};
use super::program::{Job, Program, WORKERS, Worker};
use super::routes::three_nodes;
use super::warnings::Warnings;

/// Returns the reference with which `caller` reaches the worker of `host`.
fn worker(cluster: &Cluster, caller: usize, host: usize) -> RemoteRef<Job> {
    let host = cluster.program(host).node.id();
    cluster.program(caller).node.remote(&host, WORKERS)
}

/// Sends tells for four seconds, and returns how many were accepted.
async fn keep_telling(worker: RemoteRef<Job>) -> u64 {
    let mut accepted = 0;
    for _ in 0..800 {
        accepted += u64::from(worker.tell(Job::Count).await.is_ok());
        sleep(Duration::from_millis(5)).await;
    }
    accepted
}

#[test]
fn node_that_has_left_returns_tells_and_does_not_dial() {
    // The shorter time cancels the leave while it is gossiped.
    for time in [30 * SECOND, SECOND / 2] {
        let mut cluster = three_nodes();
        let worker = worker(&cluster, 2, 1);
        cluster.on(2, async move |program| {
            let _ = timeout(time, program.node.leave()).await;
            sleep(SECOND / 10).await;

            let counters = program.node.counters();
            let dials =
                || [LinkCount::LinksDialed, LinkCount::DialsFailed].map(|d| counters.count(d));
            let dials_before = dials();
            for _ in 0..20 {
                let told = worker.tell(Job::Count).await;
                assert!(
                    matches!(told, Err(RemoteTellError::ShutDown(_))),
                    "{told:?}"
                );
                sleep(SECOND / 10).await;
            }
            assert_eq!(dials(), dials_before);
        });
    }
}

#[test]
fn leaving_node_handles_every_tell_that_a_reference_accepts() {
    for is_shutdown in [true, false] {
        let mut cluster = three_nodes();
        let telling = cluster.spawn(1, keep_telling(worker(&cluster, 1, 2)));
        cluster.run_for(SECOND / 2);
        cluster.on(2, async move |program| {
            if is_shutdown {
                program.node.shutdown().await;
            } else {
                program.node.leave().await.unwrap();
            }
        });

        let accepted = cluster.join(telling);
        assert!(accepted > 0);
        assert_eq!(cluster.journal.counted.load(Ordering::Relaxed), accepted);
    }
}

#[test]
fn references_work_again_after_a_cancelled_leave() {
    let mut cluster = three_nodes();
    let worker = worker(&cluster, 1, 2);

    // The leave waits for a confirmation from the stalled node.
    cluster.stall_links(0, true);
    cluster.on(2, async |program| {
        timeout(SECOND, program.node.leave()).await.unwrap_err();
    });
    cluster.run_for(SECOND);

    cluster.on(1, async move |_| worker.tell(Job::Count).await.unwrap());
    cluster.until_counted(1);
}

#[test]
fn tell_on_a_link_that_is_refused_is_counted() {
    let mut cluster = three_nodes();
    let worker = worker(&cluster, 2, 1);

    // Only the membership leaves, so the links still dial.
    cluster.on(2, async move |program| {
        program.node.agent().leave().await.unwrap();
        sleep(5 * SECOND).await;

        let unsent = || program.node.counters().count(LinkCount::MessagesUnsent);
        let unsent_before = unsent();
        worker.tell(Job::Count).await.unwrap();
        sleep(10 * SECOND).await;
        assert_eq!(unsent(), unsent_before + 1);
    });
}

#[test]
fn new_reference_to_a_node_that_has_left_returns_its_first_tell() {
    let mut cluster = three_nodes();
    let gone = cluster.program(2).node.id();
    cluster.on(2, async |program| program.node.shutdown().await);
    cluster.run_for(SECOND);

    let worker = cluster.program(1).node.remote(&gone, WORKERS);
    let told = cluster.on(1, async move |_| worker.tell(Job::Count).await);
    assert!(
        matches!(told, Err(RemoteTellError::NodeDown(_))),
        "{told:?}"
    );
}

#[test]
fn cancelled_leave_keeps_the_announcement_of_a_shutdown() {
    let mut cluster = three_nodes();
    let worker = worker(&cluster, 1, 2);

    // Both calls wait for a confirmation from the stalled node.
    cluster.stall_links(0, true);
    let node = cluster.program(2).node.clone();
    let shutdown = cluster.spawn(2, async move { node.shutdown().await });
    cluster.on(2, async |program| {
        timeout(SECOND, program.node.leave()).await.unwrap_err();
    });
    cluster.run_for(SECOND / 2);

    let told = cluster.on(1, async move |_| worker.tell(Job::Count).await);
    assert!(
        matches!(told, Err(RemoteTellError::NodeDown(_))),
        "{told:?}"
    );
    cluster.join(shutdown);
}

#[test]
fn member_that_once_had_no_free_channel_confirms_a_later_leave() {
    const CHANNELS: usize = 4;
    let mut cluster = Cluster::new(0, 2, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.links.channels_max = CHANNELS;
    cluster.start(1, Kind::Plain);
    cluster.run_for(3 * SECOND);
    let member = cluster.on(1, async |program| {
        let worker = program.node.system().spawn(Worker(Arc::default()));
        for number in 0..CHANNELS {
            program.node.expose(&number.to_string(), &worker).unwrap();
        }
        program.node.id()
    });

    // The request of this drain finds all channels of its link in use.
    cluster.on(0, async move |program| {
        let node = program.node;
        let worker = node.system().spawn(Worker(program.journal));
        node.groups().join("draining", &worker).unwrap();
        let reference = |number: usize| node.remote(&member, &number.to_string()).on(Lane::Control);
        let references = Vec::from_iter((0..CHANNELS).map(reference));
        for reference in &references {
            reference.tell(Job::Count).await.unwrap();
        }
        worker.drain();
        worker.closed().await;

        drop(references);
        node.links().break_all();
    });
    cluster.run_for(3 * SECOND);

    let telling = cluster.spawn(1, keep_telling(worker(&cluster, 1, 0)));
    cluster.run_for(SECOND / 2);
    cluster.on(0, async |program| program.node.shutdown().await);
    let accepted = cluster.join(telling);
    assert!(accepted > 0);
    assert_eq!(cluster.journal.counted.load(Ordering::Relaxed), accepted);
}

/// More tells than a mailbox holds, and fewer than a link accepts for it.
const BACKLOG: u64 = 3000;

fn two_idle_nodes() -> Cluster {
    let mut cluster = Cluster::new(0, 2, Duration::ZERO);
    (0..2).for_each(|machine| cluster.start(machine, Kind::Plain));
    cluster.run_for(3 * SECOND);
    cluster
}

/// The stops that wait for the tells of other nodes.
#[derive(Clone, Copy, Debug)]
enum Exit {
    Shutdown,
    Leave,
    Retire,
    DrainOfWorker,
}

impl Exit {
    const ALL: [Self; 4] = [
        Self::Shutdown,
        Self::Leave,
        Self::Retire,
        Self::DrainOfWorker,
    ];

    async fn run(self, Program { node, .. }: Program) {
        match self {
            Self::Shutdown => node.shutdown().await,
            Self::Leave => node.leave().await.unwrap(),
            Self::Retire => _ = node.retire(SECOND).await,
            Self::DrainOfWorker => {
                let members = node.groups().members::<Job>(WORKERS);
                let workers = Vec::from_iter(members.into_iter().map(ActorHandle::from));
                let worker = workers.iter().find_map(ActorHandle::local).unwrap();
                worker.drain();
                worker.closed().await;
            }
        }
    }
}

#[test]
fn deadline_of_a_handler_does_not_cut_its_stop_short() {
    for exit in Exit::ALL {
        let mut cluster = two_idle_nodes();
        cluster.note(format!("{exit:?}"));
        cluster.send_backlog(1, 0, 2 * SECOND, BACKLOG);
        cluster.on(0, |program| past_deadline(exit.run(program)));
        cluster.until_counted(BACKLOG);
    }
}

#[test]
fn stop_waits_for_tells_after_a_reset_of_other_connections() {
    for exit in Exit::ALL {
        let mut cluster = two_idle_nodes();
        cluster.note(format!("{exit:?}"));

        // The tells open their own connection.
        let control_lanes = cluster.sockets();
        cluster.send_backlog(1, 0, 2 * SECOND, BACKLOG);
        let stopping = cluster.spawn(0, exit.run(cluster.program(0).clone()));
        cluster.run_for(SECOND / 5);
        cluster.reset(&control_lanes);

        cluster.join(stopping);
        cluster.until_counted(BACKLOG);
    }
}

/// Is answered after this time.
#[derive(Serialize, Deserialize)]
struct Wait(Duration, Reply<()>);

impl RemoteMessage for Wait {
    const NAME: &'static str = "test/wait";
    const VERSION: u32 = 1;
}

struct Waiter;

impl Actor for Waiter {
    type Msg = Wait;
    type Error = Failure;

    async fn handle(&mut self, wait: Wait, cx: &mut Context<Self>) -> Result<(), Failure> {
        match wait {
            Wait(Duration::ZERO, reply) => reply.send(()),
            Wait(time, reply) => drop(cx.send_after(time, Wait(Duration::ZERO, reply))),
        }
        Ok(())
    }
}

/// Exposes a [`Waiter`] on `host`, and returns the reference of `caller` to it.
fn waiter(cluster: &mut Cluster, caller: usize, host: usize) -> RemoteRef<Wait> {
    let host = cluster.on(host, async |Program { node, .. }| {
        node.expose("waiter", &node.system().spawn(Waiter)).unwrap();
        node.id()
    });
    cluster.program(caller).node.remote(&host, "waiter")
}

#[test]
fn node_that_leaves_finishes_the_asks_in_both_directions() {
    for exit in [Exit::Shutdown, Exit::Leave] {
        for (caller, host) in [(0, 1), (1, 0)] {
            let mut cluster = two_idle_nodes();
            let waiter = waiter(&mut cluster, caller, host);
            let asking = async move { waiter.ask(|reply| Wait(4 * SECOND, reply)).await };
            let asking = cluster.spawn(caller, asking);
            cluster.run_for(SECOND / 10);

            cluster.on(0, |program| exit.run(program));
            assert_eq!(cluster.join(asking), Ok(()), "{exit:?}, from {caller}");
        }
    }
}

#[test]
fn node_that_leaves_answers_or_returns_each_of_its_steady_asks() {
    for exit in [Exit::Shutdown, Exit::Leave, Exit::Retire] {
        let mut cluster = two_idle_nodes();
        let waiter = waiter(&mut cluster, 0, 1);
        let asking = cluster.spawn(0, async move {
            loop {
                if let Err(error) = waiter.ask(|reply| Wait(SECOND / 2, reply)).await {
                    return error;
                }
            }
        });
        cluster.run_for(SECOND / 10);

        cluster.on(0, |program| exit.run(program));
        assert_eq!(cluster.join(asking), RemoteAskError::ShutDown, "{exit:?}");
    }
}

#[test]
fn ask_without_a_reply_delays_a_shutdown_only_by_its_limit() {
    let mut cluster = two_idle_nodes();
    for (caller, host) in [(0, 1), (1, 0)] {
        let waiter = waiter(&mut cluster, caller, host);
        let asking = async move { waiter.ask(|reply| Wait(600 * SECOND, reply)).await };
        drop(cluster.spawn(caller, asking));
    }
    cluster.run_for(SECOND / 10);

    let began_at = cluster.now;
    cluster.stop(0, Stop::TreeFirst);
    assert!(cluster.now - began_at < 10 * SECOND);
}

#[test]
fn shutdown_that_cuts_a_long_linger_short_logs_no_timeout() {
    let warnings = Warnings::collect();
    let mut cluster = Cluster::new(0, 2, Duration::ZERO);
    cluster.leave_linger = Some(15 * SECOND);
    (0..2).for_each(|machine| cluster.start(machine, Kind::Plain));
    cluster.run_for(3 * SECOND);

    cluster.stop(1, Stop::TreeFirst);
    assert_eq!(warnings.with("timed out"), [""; 0]);
}
