//! Voters in one process, on simulated disks, with paused time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_base::lease::Token;
use treewarden_consensus::engine::{
    Answer, Call, Engine, EngineOptions, OpenError, PeerError, Peers, Refusal, Request, Role,
    Timing, VoterChange, VoterId, recover,
};
use treewarden_consensus::engine::{Expected, Limit, VALUE_MAX};
use treewarden_persistence::storage::{Fault, Files, Operation, SimulatedDisk};

const TTL: Duration = Duration::from_secs(10);

/// Voters that can reach each other unless they have been stopped.
#[derive(Clone, Default)]
struct Cluster {
    engines: Arc<Mutex<BTreeMap<u64, Engine>>>,
    disks: Arc<Mutex<BTreeMap<u64, SimulatedDisk>>>,
    /// The number of calls between voters.
    calls: Arc<AtomicU64>,
    /// The voter that stops after its next response, or 0 for none.
    dying: Arc<AtomicU64>,
}

struct Wire {
    me: VoterId,
    cluster: Cluster,
}

impl Peers for Wire {
    fn call(&self, to: VoterId, request: Vec<u8>, limit: Duration) -> Call<'_> {
        self.cluster.calls.fetch_add(1, Ordering::Relaxed);
        Box::pin(async move {
            let gone = || PeerError::Unreachable("it is gone".into());
            // A stopped voter cannot send either.
            self.cluster.get(self.me.0).ok_or_else(gone)?;
            let peer = self.cluster.get(to.0).ok_or_else(gone)?;
            let answer = timeout(limit, peer.receive(self.me, &request)).await;
            if self.cluster.dying.load(Ordering::Relaxed) == to.0 {
                self.cluster.engines.lock().unwrap().remove(&to.0);
                sleep(Duration::from_millis(1)).await;
            }
            answer.map_err(|_| PeerError::TimedOut)
        })
    }
}

impl Cluster {
    async fn founded(count: u64) -> Self {
        let cluster = Self::default();
        for id in 1..=count {
            cluster.start(id).await.unwrap();
        }
        let voters = (1..=count).map(|id| (VoterId(id), format!("v{id}")));
        let first = cluster.get(1).unwrap();
        first.initialize(voters.collect()).await.unwrap();
        cluster
    }

    fn get(&self, id: u64) -> Option<Engine> {
        self.engines.lock().unwrap().get(&id).cloned()
    }

    fn disk(&self, id: u64) -> SimulatedDisk {
        let mut disks = self.disks.lock().unwrap();
        let disk = disks.entry(id).or_insert_with(|| SimulatedDisk::seeded(id));
        disk.clone()
    }

    async fn start(&self, id: u64) -> Result<(), OpenError> {
        let wire = Wire {
            me: VoterId(id),
            cluster: self.clone(),
        };
        let options = EngineOptions::new(VoterId(id), self.disk(id).storage(), Arc::new(wire));
        let engine = Engine::open(options.write_in_task()).await?;
        self.engines.lock().unwrap().insert(id, engine);
        Ok(())
    }

    async fn stop(&self, id: u64) {
        let engine = self.engines.lock().unwrap().remove(&id);
        engine.unwrap().close().await;
    }

    async fn leader(&self) -> (u64, Engine) {
        loop {
            let engines: Vec<_> = {
                let engines = self.engines.lock().unwrap();
                engines.iter().map(|(id, e)| (*id, e.clone())).collect()
            };
            for (id, engine) in engines {
                // A newly elected leader may already have been replaced, so a read confirms it.
                if engine.status().role == Role::Leader && engine.read(|_| ()).await.is_ok() {
                    return (id, engine);
                }
            }
            sleep(Duration::from_millis(50)).await;
        }
    }
}

fn acquire(name: &str, owner: &str) -> Request {
    Request::Acquire {
        name: name.into(),
        owner: owner.into(),
        ttl: TTL,
    }
}

fn put(key: &str, value: &str) -> Request {
    Request::Put {
        key: key.into(),
        value: value.into(),
        expected: Expected::Any,
    }
}

async fn granted(engine: &Engine, name: &str, owner: &str) -> Token {
    match engine.propose(acquire(name, owner)).await {
        Ok(Answer::Granted { token }) => token,
        other => panic!("{owner} does not get {name}: {other:?}"),
    }
}

#[tokio::test(start_paused = true)]
async fn single_voter_store_survives_a_restart() {
    let cluster = Cluster::founded(1).await;
    let (_, engine) = cluster.leader().await;
    let token = granted(&engine, "job", "a").await;
    // A resource that has seen wall-clock tokens before also accepts these tokens.
    assert!(token.0 > 1_700_000_000_000);
    engine.propose(put("k", "v")).await.unwrap();
    cluster.stop(1).await;

    cluster.start(1).await.unwrap();
    let (_, engine) = cluster.leader().await;
    let value = engine.read(|state| state.get("k").unwrap().value.clone());
    assert_eq!(value.await.unwrap(), b"v");
    assert_eq!(granted(&engine, "job", "a").await, token);
    let twice = BTreeMap::from([(VoterId(1), "v1".into())]);
    engine.initialize(twice).await.unwrap_err();
}

#[tokio::test(start_paused = true)]
async fn a_lease_outlives_its_leader_and_ends_when_its_owner_is_silent() {
    let cluster = Cluster::founded(3).await;
    let (id, engine) = cluster.leader().await;
    let token = granted(&engine, "job", "a").await;
    let held = engine.propose(acquire("job", "b")).await;
    let owner = "a".into();
    assert_eq!(held, Err(Refusal::Held { owner, token }));

    cluster.stop(id).await;
    let (_, engine) = cluster.leader().await;
    let elected = Instant::now();
    assert_eq!(granted(&engine, "job", "a").await, token);
    // No other owner gets the lease for a full TTL after the last renewal.
    let next = loop {
        match engine.propose(acquire("job", "b")).await {
            Ok(Answer::Granted { token }) => break token,
            Err(Refusal::Held { .. }) => sleep(Duration::from_millis(100)).await,
            other => panic!("{other:?}"),
        }
    };
    let waited = elected.elapsed();
    assert!(waited > TTL && waited < TTL.mul_f64(1.2), "{waited:?}");
    assert!(next > token);
}

#[tokio::test(start_paused = true)]
async fn renewals_are_not_in_the_log() {
    let cluster = Cluster::founded(3).await;
    let (_, engine) = cluster.leader().await;
    let token = granted(&engine, "job", "a").await;
    let applied = engine.status().applied;
    for _ in 0..5 {
        sleep(TTL / 2).await;
        assert_eq!(granted(&engine, "job", "a").await, token);
    }
    assert_eq!(engine.status().applied, applied);
}

#[tokio::test(start_paused = true)]
async fn idle_leader_sends_heartbeats_and_writes_nothing() {
    const BEATS: u32 = 200;
    let cluster = Cluster::founded(3).await;
    let (_, engine) = cluster.leader().await;
    sleep(Duration::from_secs(10)).await;
    let applied = engine.status().applied;
    let before = cluster.calls.load(Ordering::Relaxed);
    sleep(Timing::default().heartbeat * BEATS).await;
    let calls = cluster.calls.load(Ordering::Relaxed) - before;
    let to_both = 2 * u64::from(BEATS);
    assert!(calls > to_both / 2 && calls <= to_both + 2, "{calls}");
    assert_eq!(engine.status().applied, applied);
}

#[tokio::test(start_paused = true)]
async fn minority_fails_fast_names_missing_voters_and_grants_nothing() {
    let cluster = Cluster::founded(3).await;
    let (id, engine) = cluster.leader().await;
    granted(&engine, "job", "a").await;
    let others: Vec<u64> = (1..=3).filter(|other| *other != id).collect();
    for other in &others {
        cluster.stop(*other).await;
    }
    // The leader has not yet detected the lost majority. The outcome is unknown, but the call ends.
    let begun = Instant::now();
    engine.propose(put("k", "v")).await.unwrap_err();
    assert!(begun.elapsed() < Duration::from_secs(6));
    while engine.status().no_majority.is_none() {
        sleep(Duration::from_millis(100)).await;
    }
    let begun = Instant::now();
    for request in [acquire("job", "a"), acquire("other", "b"), put("k", "v")] {
        let Err(Refusal::NoMajority { since, waiting_for }) = engine.propose(request).await else {
            panic!("a minority answers");
        };
        assert!(since > Duration::from_secs(3), "{since:?}");
        let silent: Vec<u64> = waiting_for.iter().map(|voter| voter.0).collect();
        assert_eq!(silent, others);
    }
    engine.read(|_| ()).await.unwrap_err();
    assert_eq!(begun.elapsed(), Duration::ZERO);

    cluster.start(others[0]).await.unwrap();
    let (_, engine) = cluster.leader().await;
    engine.propose(put("k", "v")).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn voter_is_replaced_in_one_step_and_gets_the_whole_state() {
    let cluster = Cluster::founded(3).await;
    let (id, engine) = cluster.leader().await;
    engine.propose(put("k", "v")).await.unwrap();
    let lost = id % 3 + 1;
    cluster.stop(lost).await;
    cluster.start(4).await.unwrap();
    assert_eq!(cluster.get(4).unwrap().status().role, Role::Empty);
    let change = VoterChange {
        add: BTreeMap::from([(VoterId(4), "v4".into())]),
        remove: BTreeSet::from([VoterId(lost)]),
    };
    engine.change_voters(change.clone()).await.unwrap();
    let again = engine.change_voters(change).await;
    assert!(matches!(again, Err(Refusal::Voters { .. })), "{again:?}");
    let status = engine.status();
    let voters: Vec<u64> = status.voters.keys().map(|voter| voter.0).collect();
    let expected: Vec<u64> = (1..=4).filter(|other| *other != lost).collect();
    assert_eq!((voters, status.is_changing), (expected, false));

    // The new voter counts toward the majority, so another voter can stop.
    let gone = (1..=3).find(|other| *other != lost && *other != id);
    cluster.stop(gone.unwrap()).await;
    engine.propose(put("k", "w")).await.unwrap();
    sleep(Duration::from_secs(1)).await;
    let value = |engine: Engine| engine.read_stale(|state| state.get("k").unwrap().value.clone());
    assert_eq!(value(cluster.get(4).unwrap()), b"w");
}

fn voter_change(add: &[u64], remove: &[u64]) -> VoterChange {
    VoterChange {
        add: add
            .iter()
            .map(|id| (VoterId(*id), format!("v{id}")))
            .collect(),
        remove: remove.iter().copied().map(VoterId).collect(),
    }
}

/// Starts a change and drops it in its joint configuration.
async fn interrupt(engine: &Engine, change: VoterChange) {
    let mut change = Box::pin(engine.change_voters(change));
    std::future::poll_fn(|cx| {
        if engine.status().is_changing {
            std::task::Poll::Ready(())
        } else {
            change.as_mut().poll(cx).map(|_| panic!("not interrupted"))
        }
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn another_change_does_not_undo_an_interrupted_removal() {
    let cluster = Cluster::founded(3).await;
    let (id, engine) = cluster.leader().await;
    let lost = id % 3 + 1;
    cluster.stop(lost).await;
    cluster.start(4).await.unwrap();
    cluster.start(5).await.unwrap();
    interrupt(&engine, voter_change(&[4], &[lost])).await;

    engine.change_voters(voter_change(&[5], &[])).await.unwrap();
    let voters: Vec<u64> = engine.status().voters.keys().map(|voter| voter.0).collect();
    let expected: Vec<u64> = (1..=5).filter(|other| *other != lost).collect();
    assert_eq!(voters, expected);
}

#[tokio::test(start_paused = true)]
async fn retry_of_an_interrupted_change_completes_it() {
    for removes_leader in [false, true] {
        let cluster = Cluster::founded(3).await;
        let (id, engine) = cluster.leader().await;
        let old = if removes_leader { id } else { id % 3 + 1 };
        cluster.start(4).await.unwrap();
        let change = voter_change(&[4], &[old]);
        interrupt(&engine, change.clone()).await;

        let retried = engine.change_voters(change).await;
        assert_eq!(retried, Ok(()), "replacing {old}");
        let status = engine.status();
        assert!(!status.is_changing && !status.voters.contains_key(&VoterId(old)));
    }
}

#[tokio::test(start_paused = true)]
async fn leader_removed_by_an_interrupted_change_refuses_another() {
    let cluster = Cluster::founded(3).await;
    let (id, engine) = cluster.leader().await;
    // The removal of only one voter would not be interrupted in a joint configuration.
    interrupt(&engine, voter_change(&[], &[id, (id + 1) % 3 + 1])).await;
    let next = engine.change_voters(voter_change(&[], &[id % 3 + 1])).await;
    assert_eq!(next, Err(Refusal::NotLeader { leader: None }));
}

#[tokio::test(start_paused = true)]
async fn the_leader_completes_a_replacement_that_was_interrupted() {
    let cluster = Cluster::founded(3).await;
    let (id, engine) = cluster.leader().await;
    let lost = id % 3 + 1;
    cluster.stop(lost).await;
    cluster.start(4).await.unwrap();
    interrupt(&engine, voter_change(&[4], &[lost])).await;

    sleep(Duration::from_secs(2)).await;
    let status = engine.status();
    assert!(!status.is_changing && !status.voters.contains_key(&VoterId(lost)));
    // In the joint configuration, this would be the second of the three old voters to fail.
    let gone = (1..=3).find(|other| *other != lost && *other != id);
    cluster.stop(gone.unwrap()).await;
    engine.propose(put("k", "v")).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_new_leader_accepts_a_change_before_its_first_commit() {
    let cluster = Cluster::default();
    cluster.start(2).await.unwrap();
    cluster.start(1).await.unwrap();
    let engine = cluster.get(1).unwrap();
    let first = BTreeMap::from([(VoterId(1), "v1".into())]);
    let change = async {
        let mut status = engine.status_changes();
        drop(status.wait_for(|status| status.role == Role::Leader).await);
        let change = VoterChange {
            add: BTreeMap::from([(VoterId(2), "v2".into())]),
            remove: BTreeSet::new(),
        };
        engine.change_voters(change).await
    };
    let (founded, changed) = tokio::join!(engine.initialize(first), change);
    founded.unwrap();
    assert_eq!(changed, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_has_removed_itself_refuses_the_next_change() {
    let cluster = Cluster::founded(3).await;
    let (id, engine) = cluster.leader().await;
    let remove = |id| VoterChange {
        remove: BTreeSet::from([VoterId(id)]),
        ..VoterChange::default()
    };
    engine.change_voters(remove(id)).await.unwrap();
    let next = engine.change_voters(remove(id % 3 + 1)).await;
    assert_eq!(next, Err(Refusal::NotLeader { leader: None }));
}

#[tokio::test(start_paused = true)]
async fn a_new_voter_that_does_not_answer_is_not_added() {
    let cluster = Cluster::founded(3).await;
    let (_, engine) = cluster.leader().await;
    let change = VoterChange {
        add: BTreeMap::from([(VoterId(9), "v9".into())]),
        remove: BTreeSet::new(),
    };
    let refused = engine.change_voters(change).await;
    assert!(
        matches!(refused, Err(Refusal::Voters { .. })),
        "{refused:?}"
    );
    let status = engine.status();
    assert_eq!((status.voters.len(), status.learners.len()), (3, 0));
    engine.propose(put("k", "v")).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn adding_a_voter_fails_if_it_dies_while_catching_up() {
    let cluster = Cluster::founded(1).await;
    let (_, engine) = cluster.leader().await;
    // This is more entries than a new voter may lag behind.
    for _ in 0..2_100 {
        engine.propose(put("k", "v")).await.unwrap();
    }
    cluster.start(2).await.unwrap();
    cluster.dying.store(2, Ordering::Relaxed);
    let change = VoterChange {
        add: BTreeMap::from([(VoterId(2), "v2".into())]),
        remove: BTreeSet::new(),
    };
    let refused = timeout(Duration::from_secs(30), engine.change_voters(change)).await;
    assert!(
        matches!(refused, Ok(Err(Refusal::Voters { .. }))),
        "{refused:?}"
    );
    let status = engine.status();
    assert_eq!((status.voters.len(), status.learners.len()), (1, 0));
}

#[tokio::test(start_paused = true)]
async fn disk_failure_stops_only_that_voter_and_is_reported() {
    let cluster = Cluster::founded(3).await;
    let (id, engine) = cluster.leader().await;
    cluster.disk(id).inject(Operation::Sync, 0, Fault::Fails);
    // The outcome is unknown, because the other voters may already have the entry.
    let _ = engine.propose(put("k", "1")).await;
    sleep(Duration::from_secs(1)).await;
    let status = engine.status();
    assert_eq!(status.role, Role::Stopped);
    assert!(status.disk.unwrap().contains("Sync"));
    let stopped = engine.propose(put("k", "2")).await;
    assert!(matches!(stopped, Err(Refusal::Stopped { .. })));

    let (next, engine) = cluster.leader().await;
    assert_ne!(next, id);
    engine.propose(put("k", "3")).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn voter_with_a_full_disk_waits_while_the_others_continue() {
    let cluster = Cluster::founded(3).await;
    let (id, engine) = cluster.leader().await;
    let full = id % 3 + 1;
    let disk = cluster.disk(full);
    disk.set_capacity(disk.used());
    let value = "x".repeat(30_000);
    for _ in 0..10 {
        engine.propose(put("k", &value)).await.unwrap();
    }
    sleep(Duration::from_secs(1)).await;
    let waits = cluster.get(full).unwrap().status();
    assert_eq!(waits.disk.as_deref(), Some("the disk is full"));
    disk.set_capacity(u64::MAX);
    sleep(Duration::from_secs(5)).await;
    let status = cluster.get(full).unwrap().status();
    assert_eq!(
        (status.disk, status.applied),
        (None, engine.status().applied)
    );
}

#[tokio::test(start_paused = true)]
async fn a_leader_with_a_full_disk_resigns_although_it_is_kept_busy() {
    let cluster = Cluster::founded(3).await;
    let (id, full) = cluster.leader().await;
    cluster.disk(id).set_capacity(0);
    let value = "x".repeat(30_000);
    for _ in 0..25 {
        let (_, engine) = cluster.leader().await;
        engine.propose(put("k", &value)).await.unwrap();
        sleep(Duration::from_millis(200)).await;
    }
    assert_ne!(cluster.leader().await.0, id);
    let refused = full.propose(put("k", "v")).await;
    assert!(matches!(refused, Err(Refusal::NotLeader { leader: None })));
}

#[tokio::test(start_paused = true)]
async fn recovered_store_excludes_the_lost_voters() {
    let cluster = Cluster::founded(3).await;
    let (_, engine) = cluster.leader().await;
    let token = granted(&engine, "job", "a").await;
    engine.propose(put("k", "v")).await.unwrap();
    sleep(Duration::from_secs(1)).await;
    for id in 1..=3 {
        cluster.stop(id).await;
    }
    let old = cluster.disk(2);
    let new = cluster.disk(4);
    let recovered = recover(old.storage(), new.storage(), VoterId(4), "v4").unwrap();
    assert_eq!((recovered.leases, recovered.keys), (1, 1));
    assert_eq!(recovered.voters.len(), 3);

    // The two lost voters also return, and continue as the old store. Neither store accepts
    // requests from the other.
    for id in [1, 3, 4] {
        cluster.start(id).await.unwrap();
    }
    let engine = cluster.get(4).unwrap();
    while engine.status().role != Role::Leader {
        sleep(Duration::from_millis(100)).await;
    }
    let value = engine.read(|state| state.get("k").unwrap().value.clone());
    assert_eq!(value.await.unwrap(), b"v");
    assert_eq!(granted(&engine, "job", "a").await, token);
    let next = granted(&engine, "next", "a").await;
    assert!(next.0 > token.0 + (1 << 32));
    assert_eq!(engine.status().voters.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn oversized_request_is_rejected_before_it_reaches_the_log() {
    let cluster = Cluster::founded(1).await;
    let (_, engine) = cluster.leader().await;
    let applied = engine.status().applied;
    let value = "x".repeat(VALUE_MAX + 1);
    let ttl = Duration::from_millis(1);
    let short = Request::Acquire {
        name: "a".into(),
        owner: "b".into(),
        ttl,
    };
    for (request, limit) in [
        (put("k", &value), Limit::Value),
        (put("", "v"), Limit::Key),
        (acquire("", "a"), Limit::Name),
        (short, Limit::Ttl),
    ] {
        assert_eq!(engine.propose(request).await, Err(Refusal::Limit(limit)));
    }
    assert_eq!(engine.status().applied, applied);
}

#[tokio::test(start_paused = true)]
async fn malformed_requests_are_rejected_and_the_voter_continues() {
    let cluster = Cluster::founded(1).await;
    let (_, engine) = cluster.leader().await;
    // The envelope has format 1, no store ID, and voter 1 as its receiver.
    let envelope = [1, 0, 1];
    // An append in term 9 whose only entry has index 7, although there is no previous entry.
    let gap = [0, 9, 2, 1, 0, 1, 9, 2, 7, 0, 0];
    const REFUSED: u8 = 8;
    for body in [&[][..], &[0xFF; 100], &[0; 4], &[9; 100_000], &gap] {
        let reply = engine
            .receive(VoterId(2), &[&envelope, body].concat())
            .await;
        assert_eq!(reply[0], REFUSED, "{:?}", &body[..body.len().min(20)]);
    }
    engine.propose(put("k", "v")).await.unwrap();
}

#[tokio::test]
async fn voter_files_are_locked_until_it_is_closed() {
    let directory = treewarden_test_support::temp_dir();
    let open = || {
        let files = Files::at(directory.path()).file_length(64 << 10);
        let wire = Wire {
            me: VoterId(1),
            cluster: Cluster::default(),
        };
        Engine::open(EngineOptions::new(VoterId(1), files, Arc::new(wire)))
    };
    let engine = open().await.unwrap();
    let error = open().await.unwrap_err();
    assert!(matches!(error, OpenError::Storage(_)), "{error}");
    engine.close().await;
    open().await.unwrap().close().await;
}
