//! Guarantees that need a workload of their own. Each [`Duty`] starts its work, meets a fault, and
//! checks the result.

use futures_util::future::join_all;
use tokio::time::{Instant, sleep, timeout};
use treewarden::app::prelude::*;
use treewarden::app::{Call, CallError, Deliveries};
use treewarden::runtime::{ActionOrder, Failure};
use treewarden::testkit::{NodeFault, Simulation, TestCluster};

use super::super::reply_versions::Release;
use super::bank::{self, Bank, bank};
use super::cards::{Card, CardClient, REPLY_TIMEOUT, SWEPT_PER_SECOND};
use super::{SECOND, eventually, same};

type Cluster = TestCluster<Bank>;

#[derive(Clone, Copy, Debug)]
pub(super) enum Duty {
    SpareRenewed,
    DeleteOwner,
    EndBackfill,
    PassStuckOperations,
    ShareBulkRate,
    TakeTurns,
    KeepRate,
    MarkMissedStart,
    ProtectSubscriber,
    OutwaitDisk,
    PreferStoredReplies,
    DenyOnlyNoEffect,
    RollOut,
}

impl Duty {
    pub(super) const ALL: [Self; 13] = [
        Self::SpareRenewed,
        Self::DeleteOwner,
        Self::EndBackfill,
        Self::PassStuckOperations,
        Self::ShareBulkRate,
        Self::TakeTurns,
        Self::KeepRate,
        Self::MarkMissedStart,
        Self::ProtectSubscriber,
        Self::OutwaitDisk,
        Self::PreferStoredReplies,
        Self::DenyOnlyNoEffect,
        Self::RollOut,
    ];

    pub(super) async fn check(self, cluster: &mut Cluster, deliveries: &bank::Deliveries) {
        Simulation::note(format_args!("checking {self:?}"));
        match self {
            Self::SpareRenewed => spare_renewed(cluster).await,
            Self::DeleteOwner => delete_owner(cluster).await,
            Self::EndBackfill => end_backfill(cluster).await,
            Self::PassStuckOperations => pass_stuck_operations(cluster).await,
            Self::ShareBulkRate => share_bulk_rate(cluster).await,
            Self::TakeTurns => take_turns(cluster).await,
            Self::KeepRate => keep_rate(cluster).await,
            Self::MarkMissedStart => mark_missed_start(cluster).await,
            Self::ProtectSubscriber => protect_subscriber(cluster).await,
            Self::OutwaitDisk => outwait_disk(cluster).await,
            Self::PreferStoredReplies => prefer_stored_replies(cluster).await,
            Self::DenyOnlyNoEffect => deny_only_no_effect(cluster).await,
            Self::RollOut => roll_out(cluster, deliveries).await,
        }
    }
}

fn card(cluster: &Cluster, key: &str) -> CardClient {
    cluster.node(0).cards.all.of(key)
}

/// Repeats a call until it has taken effect once.
async fn once<R>(name: &str, call: impl Fn() -> Call<Card, R>) -> R
where
    R: serde::de::DeserializeOwned + 'static,
{
    eventually(name, async || Ok(call().idempotency_key(name).await?)).await
}

async fn create(cluster: &Cluster, prefix: &str, numbers: std::ops::Range<u32>, level: u64) {
    let cards: Vec<_> = numbers
        .map(|number| card(cluster, &format!("{prefix}{number:04}")))
        .collect();
    for cards in cards.chunks(100) {
        let create = async |card: &CardClient| {
            eventually("a card is created", async || Ok(card.set(level).await?)).await
        };
        join_all(cards.iter().map(create)).await;
    }
}

async fn notes(cluster: &Cluster, key: &str, count: usize) -> Vec<String> {
    eventually(&format!("the work of {key} ends"), async || {
        let notes = card(cluster, key).get().await?.notes;
        same(notes.len(), count).map(|()| notes)
    })
    .await
}

async fn keys(cluster: &Cluster, prefix: &str) -> Result<Vec<String>, Failure> {
    let mut page = cluster.node(0).cards.all.keys(Some(prefix), 30).await?;
    page.keys.retain(|key| key.starts_with(prefix));
    Ok(page.keys)
}

async fn set_paused(cluster: &Cluster, key: &str, is_paused: bool) {
    let admin = &cluster.node(0).admin;
    let deliveries = Deliveries::to_entity::<Card>(key);
    eventually("a pause changes", async || {
        if is_paused {
            admin.pause(&deliveries).await?;
        } else {
            admin.resume(&deliveries).await?;
        }
        Ok(())
    })
    .await;
}

async fn recover(cluster: &mut Cluster, node: usize, seconds: u32) {
    sleep(SECOND * seconds).await;
    cluster.repair(node).await.unwrap();
    cluster.ready().await;
}

async fn any_fault(cluster: &mut Cluster) {
    let (node, _) = cluster.inject_random();
    recover(cluster, node, Simulation::random(0..12) as u32).await;
}

/// Injects a fault into the owner of a card, and returns that node.
fn impair(cluster: &mut Cluster, key: &str, fault: NodeFault) -> usize {
    let owner = cluster.owner(key).unwrap_or(0);
    cluster.inject(owner, fault);
    owner
}

/// A card that leaves the range of an index before its turn is not deleted.
async fn spare_renewed(cluster: &mut Cluster) {
    create(cluster, "expired/", 0..20, 9000).await;
    let expired = || cluster.node(0).cards.by_level.find(&9000).into();
    once("erase", || card(cluster, "expiry").erase(expired())).await;
    sleep(SECOND).await;
    once("renew", || card(cluster, "expired/0019").set(1)).await;
    any_fault(cluster).await;
    notes(cluster, "expiry", 1).await;
    eventually("only the renewed card remains", async || {
        same(
            keys(cluster, "expired/").await?,
            vec!["expired/0019".into()],
        )
    })
    .await;
}

/// An operation continues after it has deleted its own entity.
async fn delete_owner(cluster: &mut Cluster) {
    create(cluster, "closed/", 0..20, 1).await;
    let owner = card(cluster, "closed/0002");
    once("erase", || owner.erase(Selection::prefix("closed/"))).await;
    sleep(SECOND).await;
    any_fault(cluster).await;
    eventually("all closed cards are deleted", async || {
        same(keys(cluster, "closed/").await?, vec![])
    })
    .await;
}

/// An operation of several pages omits later cards, so that it ends. A fault that replaces a store
/// could add some, which a short pause does not.
async fn end_backfill(cluster: &mut Cluster) {
    create(cluster, "old/", 0..1001, 1).await;
    set_paused(cluster, "old/0999", true).await;
    let owner = card(cluster, "backfill");
    once("visit", || owner.visit("backfill".into(), "old/".into(), 1)).await;
    eventually("the backfill starts", async || {
        same(card(cluster, "old/0000").get().await?.level, 2)
    })
    .await;
    create(cluster, "old/", 1001..1010, 1).await;
    set_paused(cluster, "old/0999", false).await;
    let node = impair(cluster, "backfill", NodeFault::Pause);
    recover(cluster, node, 1).await;
    assert_eq!(notes(cluster, "backfill", 1).await, ["1001"]);
}

/// Operations that wait for one card leave their slots to others.
async fn pass_stuck_operations(cluster: &mut Cluster) {
    create(cluster, "stuck/", 0..1, 1).await;
    create(cluster, "free/", 0..2, 1).await;
    set_paused(cluster, "stuck/0000", true).await;
    for (prefix, times) in [("stuck/", 33), ("free/", 1)] {
        let owner = card(cluster, "queue");
        once(prefix, || {
            owner.visit("backfill".into(), prefix.into(), times)
        })
        .await;
    }
    any_fault(cluster).await;
    assert_eq!(notes(cluster, "queue", 1).await, ["2"]);
    set_paused(cluster, "stuck/0000", false).await;
    assert_eq!(notes(cluster, "queue", 34).await[1..], ["1"; 33]);
}

async fn share_bulk_rate(cluster: &mut Cluster) {
    create(cluster, "swept/", 0..10, 1).await;
    let started = Instant::now();
    let owner = card(cluster, "sweeper");
    once("visit", || owner.visit("sweep".into(), "swept/".into(), 6)).await;
    sleep(2 * SECOND).await;
    let mut visits = 0;
    for number in 0..10 {
        let swept = card(cluster, &format!("swept/{number:04}"));
        let swept = eventually("a card is served", async || Ok(swept.get().await?)).await;
        visits += swept.level - 1;
    }
    let allowed = (started.elapsed().as_secs() + 1) * u64::from(SWEPT_PER_SECOND);
    assert!(visits <= allowed, "{visits} visits exceed the shared rate");
    any_fault(cluster).await;
    assert_eq!(notes(cluster, "sweeper", 6).await, ["10"; 6]);
}

/// A tenant's only activity does not wait for the permits of another tenant's backlog.
async fn take_turns(cluster: &mut Cluster) {
    let owner = card(cluster, "press");
    once("busy", || owner.emboss("busy".into(), 16)).await;
    sleep(SECOND).await;
    once("quiet", || owner.emboss("quiet".into(), 1)).await;
    sleep(5 * SECOND).await;
    any_fault(cluster).await;
    let notes = notes(cluster, "press", 17).await;
    assert!(notes[..8].contains(&"quiet".into()), "unfair: {notes:?}");
}

/// The permits of a frozen process do not add up to a burst.
async fn keep_rate(cluster: &mut Cluster) {
    let owner = card(cluster, "frozen");
    once("emboss", || owner.emboss("busy".into(), 8)).await;
    sleep(SECOND).await;
    let node = impair(cluster, "frozen", NodeFault::Pause);
    recover(cluster, node, Simulation::random(4..10) as u32).await;
    notes(cluster, "frozen", 8).await;
    for node in cluster.running() {
        let started = cluster.node(node).cards.embossed.lock().unwrap();
        let is_burst = |three: &[Instant]| three[2] - three[0] < SECOND;
        assert!(!started.windows(3).any(is_burst), "a burst: {started:?}");
    }
}

/// A subscriber never takes the tail of a stream for the whole.
async fn mark_missed_start(cluster: &mut Cluster) {
    let owner = card(cluster, "draft");
    once("stream", || owner.stream()).await;
    sleep(SECOND * 3 / 2).await;
    let subscribe = async || Ok(owner.broadcasts::<u32>().await?);
    let mut late = eventually("a subscriber is served", subscribe).await;
    sleep(SECOND).await;
    any_fault(cluster).await;
    notes(cluster, "draft", 1).await;
    // Without any item, the subscriber's own node has stopped.
    if let Ok(Some(first)) = timeout(10 * SECOND, late.recv()).await {
        assert!(!matches!(first, Broadcast::Value(_)), "{first:?} is first");
    }
}

/// More unwatched broadcasts than the memory of a node do not displace a watched one.
async fn protect_subscriber(cluster: &Cluster) {
    for number in 0..66 {
        let unwatched = card(cluster, &format!("unwatched/{number}"));
        once("shout", || unwatched.shout(16)).await;
    }
    let watched = card(cluster, "watched");
    let subscribe = async || Ok(watched.broadcasts::<String>().await?);
    let mut frames = eventually("a subscriber is served", subscribe).await;
    once("shout", || watched.shout(1)).await;
    let is_value = matches!(frames.recv().await, Some(Broadcast::Value(_)));
    assert!(is_value, "a watched broadcast is lost");
}

/// A function that waits for a hung disk is not silent.
async fn outwait_disk(cluster: &mut Cluster) {
    once("stream", || card(cluster, "import").stream()).await;
    sleep(SECOND / 2).await;
    let node = impair(cluster, "import", NodeFault::DiskHangs);
    recover(cluster, node, 8).await;
    let notes = notes(cluster, "import", 1).await;
    let is_silent = notes[0] == "TimedOut" || notes[0].contains("heartbeat_timeout");
    assert!(!is_silent, "{notes:?}");
}

/// Replies that were stored in time arrive, however late and however uneven they are.
async fn prefer_stored_replies(cluster: &mut Cluster) {
    set_paused(cluster, "asker", true).await;
    once("ask", || card(cluster, "asker").gather("replier".into())).await;
    eventually("the replies are stored", async || {
        same(card(cluster, "replier").get().await?.level, 60)
    })
    .await;
    sleep(REPLY_TIMEOUT).await;
    any_fault(cluster).await;
    set_paused(cluster, "asker", false).await;
    assert_eq!(notes(cluster, "asker", 1).await, ["Ok(20000)"]);
}

/// A call is not rejected while an attempt at a paused node could still succeed.
async fn deny_only_no_effect(cluster: &mut Cluster) {
    let owner = cluster.owner("strict");
    let mut others = cluster.running().into_iter();
    let Some(caller) = others.find(|&node| Some(node) != owner) else {
        return;
    };
    let strict = cluster.node(caller).cards.all.of("strict");
    let node = impair(cluster, "strict", NodeFault::Pause);
    let result = strict.raise().idempotency_key("raise").await;
    recover(cluster, node, 0).await;
    let is_denied = matches!(result, Err(CallError::Rejected(_)));
    assert!(!is_denied, "an attempt was in doubt: {result:?}");
}

/// During a rollout, each release reads the replies of the other. Afterward an operator can delete
/// an entity whose key no longer parses.
async fn roll_out(cluster: &mut Cluster, deliveries: &bank::Deliveries) {
    let Release::First(prices) = &cluster.node(0).prices else {
        panic!("the rollout has already started");
    };
    for key in ["old", "1", "2", "3", "4"] {
        let raise = async || Ok(prices.of(key).raise().idempotency_key("raise").await?);
        eventually("a price is set", raise).await;
    }
    for node in cluster.running() {
        cluster.stop(node).await;
        let second = bank(deliveries.clone(), Release::second);
        cluster.restart_with(node, second).await.unwrap();
        cluster.ready().await;
        for node in cluster.running() {
            eventually("each node reads each price", async || {
                for key in 1..5 {
                    same(cluster.node(node).prices.cents(key).await?, 100)?;
                }
                Ok(())
            })
            .await;
        }
    }
    eventually("the earlier key is deleted", async || {
        let Release::Second(prices) = &cluster.node(0).prices else {
            panic!("the rollout has not finished");
        };
        let actions = cluster.system(0).actions().all();
        let mut deletions = actions.iter().filter(|action| action.verb == "delete");
        let delete = deletions.find(|action| action.path.ends_with("prices"));
        if prices.keys(None, 10).await?.keys.len() == 5 {
            let order = ActionOrder::by("test").value("old");
            delete.unwrap().act(order).await?;
        }
        same(
            prices.keys(None, 10).await?.keys.join(" "),
            "1 2 3 4".into(),
        )
    })
    .await;
}
