//! One follower, whose leader, disk and heartbeat timer the test controls.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fmt, io};

use futures_util::future::BoxFuture;
use tokio::time::{sleep, timeout};
use treewarden_base::sync::MutexExt;

use super::*;
use crate::Timing;
use crate::engine::PeerError;

const LEADER: Vote = Vote {
    term: 5,
    candidate: 1,
    is_elected: true,
};
const MOMENT: Duration = Duration::from_millis(1);

/// A command that makes the state machine panic.
#[derive(Debug)]
struct Poison;

impl fmt::Display for Poison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("poison")
    }
}

impl Command for Poison {
    fn size(&self) -> usize {
        0
    }
}

/// The disk, the state machine and the network of the follower. Clones share them.
#[derive(Clone, Default)]
struct Parts {
    /// The unfinished writes while the disk hangs.
    hanging: Arc<Mutex<Option<Vec<Done>>>>,
    /// How many requests the follower has sent.
    sent: Arc<AtomicUsize>,
}

impl Parts {
    fn hang(&self) {
        *self.hanging.locked() = Some(Vec::new());
    }

    fn resume(&self) {
        let writes = self.hanging.locked().take().unwrap();
        writes.into_iter().for_each(|done| done(Ok(())));
    }
}

impl LogWriter for Parts {
    fn write(&self, _: LogChange, done: Done) {
        match &mut *self.hanging.locked() {
            Some(writes) => writes.push(done),
            None => done(Ok(())),
        }
    }
}

impl StateMachine for Parts {
    fn progress(&self) -> BoxFuture<'_, Progress> {
        Box::pin(async { Progress::default() })
    }

    fn apply(&self, entry: Entry<dyn Command>) -> BoxFuture<'_, io::Result<Outcome>> {
        Box::pin(async move {
            assert!(!matches!(entry.content, Content::Command(_)), "poisoned");
            Ok(Outcome::new(()))
        })
    }

    fn build_snapshot(&self) -> BoxFuture<'static, io::Result<Snapshot>> {
        unreachable!("the log is never compacted")
    }

    fn install_snapshot(&self, _: Snapshot) -> BoxFuture<'_, io::Result<()>> {
        unreachable!("the follower has the entries of every snapshot")
    }

    fn current_snapshot(&self) -> Option<Snapshot> {
        None
    }
}

impl Transport for Parts {
    fn send(&self, _: u64, _: Request, _: Duration) -> BoxFuture<'_, Result<Response, PeerError>> {
        self.sent.fetch_add(1, Ordering::Relaxed);
        Box::pin(async { Err(PeerError::TimedOut) })
    }

    fn send_snapshot(
        &self,
        _: u64,
        _: Vote,
        _: Snapshot,
        _: Duration,
    ) -> BoxFuture<'_, Result<Vote, PeerError>> {
        unreachable!("the follower never leads")
    }
}

fn at(index: u64) -> Position {
    Position {
        term: LEADER.term,
        leader: LEADER.candidate,
        index,
    }
}

/// Returns a request that follows entry 0, and commits the entries up to `committed`.
fn append(content: Option<Content<Poison>>, committed: u64) -> Request {
    let entry = |content| Entry { at: at(1), content }.erase();
    Request::Append(Append {
        vote: LEADER,
        previous: Some(at(0)),
        entries: content.into_iter().map(entry).collect(),
        committed: Some(at(committed)),
    })
}

fn heartbeat() -> Request {
    append(None, 0)
}

/// Starts the second of three voters, which has entry 0 and has just heard from its leader.
async fn follower() -> (Group<TokioRuntime>, Parts) {
    let parts = Parts::default();
    let voters = BTreeSet::from([1, 2, 3]);
    let membership = Membership {
        members: voters.iter().map(|id| (*id, Member::default())).collect(),
        voters: vec![voters],
    };
    let first = Entry::<Poison> {
        at: at(0),
        content: Content::Membership(membership.into()),
    };
    let setup = Setup {
        id: 2,
        timing: Timing::default(),
        bounds: LogBounds {
            snapshot_every: 100,
            kept_behind: 10,
            bytes: 1 << 20,
        },
        commit_delay: MOMENT,
        log: LogStore::new(Some(LEADER), None, [first], parts.clone()),
        machine: Box::new(parts.clone()),
        transport: Arc::new(parts.clone()),
    };
    let group = build_on_tokio(setup).await.unwrap();
    group.raft.run();
    group.handle(heartbeat()).await.unwrap();
    (group, parts)
}

#[tokio::test(start_paused = true)]
async fn only_the_successor_of_its_leader_gets_a_vote_during_the_lease() {
    // The first ballot is delayed from a transfer before the current leader's election.
    for (term, is_transfer, expected) in [(5, true, false), (6, false, false), (6, true, true)] {
        let (group, _) = follower().await;
        let ballot = Ballot {
            vote: Vote {
                term,
                candidate: 3,
                is_elected: false,
            },
            last: Some(at(0)),
            is_transfer,
        };
        let response = group.handle(Request::Vote(ballot)).await.unwrap();
        let is_granted = matches!(response, Response::Voted(voted) if voted.is_granted);
        assert_eq!(is_granted, expected, "term {term}, transfer {is_transfer}");
    }
}

#[tokio::test(start_paused = true)]
async fn heartbeat_waits_for_a_sync_only_after_a_whole_interval() {
    let (group, parts) = follower().await;
    parts.hang();
    let write = group.handle(append(Some(Content::Blank), 0));
    timeout(MOMENT, write).await.unwrap_err();
    group.beat(None).await;
    timeout(MOMENT, group.handle(heartbeat()))
        .await
        .unwrap()
        .unwrap();

    group.beat(None).await;
    let mut response = Box::pin(group.handle(heartbeat()));
    timeout(MOMENT, &mut response).await.unwrap_err();
    parts.resume();
    let response = timeout(MOMENT, response).await;
    assert!(matches!(response, Ok(Ok(Response::Appended))));
}

#[tokio::test(start_paused = true)]
async fn snapshot_of_known_entries_is_acknowledged_after_their_sync() {
    let (group, parts) = follower().await;
    parts.hang();
    let write = group.handle(append(Some(Content::Blank), 1));
    timeout(MOMENT, write).await.unwrap_err();
    let progress = Progress {
        last: Some(at(1)),
        ..Progress::default()
    };
    let snapshot = Snapshot::new(progress, Arc::new(()));
    let mut installed = Box::pin(group.install_snapshot(LEADER, snapshot));
    timeout(MOMENT, &mut installed).await.unwrap_err();
    parts.resume();
    assert_eq!(timeout(MOMENT, installed).await, Ok(Ok(LEADER)));
}

#[tokio::test(start_paused = true)]
async fn paused_follower_campaigns_only_after_a_beat_without_its_leader() {
    let (group, parts) = follower().await;
    group.beat(None).await;
    sleep(Timing::default().election.1 * 2).await;
    assert_eq!(parts.sent.load(Ordering::Relaxed), 0);
    group.beat(None).await;
    sleep(MOMENT).await;
    assert_eq!(parts.sent.load(Ordering::Relaxed), 2);
}

#[tokio::test(start_paused = true)]
async fn panic_of_the_state_machine_is_reported_as_a_failure() {
    let (group, _) = follower().await;
    let poison = Content::Command(Arc::new(Poison));
    let _ = group.handle(append(Some(poison), 1)).await;
    sleep(MOMENT).await;
    let failure = group.failure().unwrap();
    assert!(failure.contains("panicked"), "{failure}");
}
