//! The replies to requests, beside other messages and beside their timeouts.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::prelude::*;
use treewarden::app::{Admin, Deliveries};
use treewarden::testkit::{NodeFault, TestCluster};

use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "seat", version = 1)]
struct Seat(u64);

#[treewarden::entity(name = "seats", key = u64)]
impl Seat {
    pub fn grant(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }

    pub fn revoke(&self, cx: &mut Context<Self>, guest: u64) {
        cx.send(cx.of::<Guest>(guest).note("revoked".into()));
    }

    pub fn describe(&self, bytes: usize) -> String {
        "x".repeat(bytes)
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "guest", version = 1)]
struct Guest(Vec<String>);

#[treewarden::entity(name = "guests", key = u64)]
impl Guest {
    pub fn note(&mut self, text: String) {
        self.0.push(text);
    }

    pub fn notes(&self) -> Vec<String> {
        self.0.clone()
    }

    /// Has the seat with this guest's key send replies and messages in turn.
    pub fn converse(&self, cx: &mut Context<Self>, grants: u64) {
        let seat = cx.of::<Seat>(*cx.key());
        for _ in 0..2 {
            for _ in 0..grants {
                cx.request(seat.grant().timeout(TIMEOUT), GuestClient::granted);
            }
            cx.request_all([seat.grant(), seat.grant()], GuestClient::gathered);
            cx.send(seat.revoke(*cx.key()));
        }
    }

    pub fn granted(&mut self, outcome: Outcome<u64>) {
        self.0.push(format!("{outcome:?}"));
    }

    pub fn ask_all(&self, cx: &mut Context<Self>, seats: Vec<u64>) {
        let grant = |seat| cx.of::<Seat>(seat).grant().timeout(TIMEOUT);
        let calls: Vec<_> = seats.into_iter().map(grant).collect();
        cx.request_all(calls, GuestClient::gathered);
    }

    pub fn gathered(&mut self, outcome: Outcome<Vec<u64>>) {
        self.0.push(format!("{outcome:?}"));
    }

    pub fn ask_and_cancel(&self, cx: &mut Context<Self>, rolls_back: bool) {
        let grant = cx.of::<Seat>(*cx.key()).grant().timeout(TIMEOUT);
        cx.request(grant, |guest, outcome| guest.cancel(rolls_back, outcome));
    }

    pub fn cancel(&mut self, cx: &mut Context<Self>, rolls_back: bool, outcome: Outcome<u64>) {
        cx.cancel_activity("grant");
        if rolls_back && outcome == Outcome::Done(1) {
            cx.roll_back();
        }
        self.granted(outcome);
    }

    pub fn describe_all(&self, cx: &mut Context<Self>, sizes: Vec<usize>) {
        let describe = |(seat, bytes): (u64, usize)| cx.of::<Seat>(seat).describe(bytes);
        let calls: Vec<_> = (0..).zip(sizes).map(describe).collect();
        cx.request_all(calls, GuestClient::described);
    }

    pub fn described(&mut self, outcome: Outcome<Vec<String>>) {
        let bytes = outcome.into_result().map(|texts| texts.concat().len());
        self.0.push(format!("{bytes:?}"));
    }
}

type Cluster = TestCluster<(Entities<Guest>, Admin)>;

async fn start(nodes: usize) -> Cluster {
    let starting = TestCluster::start(nodes, |app| {
        app.entities::<Seat>()?;
        Ok((app.entities::<Guest>()?, app.admin()))
    });
    starting.await.unwrap()
}

fn guest(cluster: &Cluster, key: u64) -> GuestClient {
    cluster.node(0).0.of(key)
}

async fn notes(cluster: &Cluster, key: u64) -> String {
    guest(cluster, key).notes().await.unwrap().join(" ")
}

const CONVERSATION: &str = "Done(1) Done(2) Done(3) Done([4, 5]) revoked \
                            Done(6) Done(7) Done(8) Done([9, 10]) revoked";

#[test]
fn replies_and_messages_of_one_entity_keep_their_order() {
    simulate_small(async || {
        let mut cluster = start(1).await;
        for key in 0..8 {
            cluster.inject(0, NodeFault::DiskSlow(SECOND / 300));
            guest(&cluster, key).converse(3).await.unwrap();
            if key % 2 == 1 {
                sleep(SECOND / 200 * key as u32).await;
                cluster.inject(0, NodeFault::PowerLoss);
                cluster.repair(0).await.unwrap();
            }
            sleep(5 * SECOND).await;
            assert_eq!(notes(&cluster, key).await, CONVERSATION);
        }
    });
}

#[test]
fn stored_replies_win_over_a_timeout_after_a_pause_or_an_outage() {
    for crashes in [false, true] {
        simulate_small(async || {
            let mut cluster = start(1).await;
            let admin = cluster.node(0).1.clone();
            let paused = Deliveries::to_type::<Guest>();
            let silent = Deliveries::to_entity::<Seat>(99);
            admin.pause(&paused).await.unwrap();
            admin.pause(&silent).await.unwrap();
            guest(&cluster, 0).converse(3).await.unwrap();
            guest(&cluster, 1).ask_all(vec![1, 2, 3]).await.unwrap();
            guest(&cluster, 2).ask_all(vec![4, 99]).await.unwrap();
            sleep(SECOND).await;
            if crashes {
                cluster.kill(0);
                sleep(2 * TIMEOUT).await;
                cluster.restart(0).await.unwrap();
            } else {
                cluster.advance(2 * TIMEOUT).await;
            }
            cluster.node(0).1.resume(&paused).await.unwrap();
            sleep(10 * SECOND).await;
            assert_eq!(notes(&cluster, 0).await, CONVERSATION);
            assert_eq!(notes(&cluster, 1).await, "Done([1, 1, 1])");
            assert_eq!(notes(&cluster, 2).await, "TimedOut");
            let rows = cluster.system(0).health().read();
            assert!(
                rows.iter().all(|row| row.reason.contains("paus")),
                "{rows:?}"
            );
        });
    }
}

#[test]
fn outcome_that_cancels_or_rolls_back_is_not_followed_by_another() {
    simulate_small(async || {
        let cluster = start(1).await;
        guest(&cluster, 0).ask_and_cancel(false).await.unwrap();
        guest(&cluster, 1).ask_and_cancel(true).await.unwrap();
        sleep(SECOND).await;
        cluster.advance(2 * TIMEOUT).await;
        sleep(SECOND).await;
        assert_eq!(notes(&cluster, 0).await, "Done(1)");
        assert_eq!(notes(&cluster, 1).await, "");
    });
}

#[test]
fn limit_of_gathered_replies_applies_to_their_sum() {
    simulate_small(async || {
        let cluster = start(1).await;
        let mut uneven = vec![0; 100];
        uneven[7] = 20_000;
        guest(&cluster, 0).describe_all(uneven).await.unwrap();
        let excessive = vec![600_000, 600_000, 0];
        guest(&cluster, 1).describe_all(excessive).await.unwrap();
        sleep(10 * SECOND).await;
        assert_eq!(notes(&cluster, 0).await, "Ok(20000)");
        let error = "the commands take effect, but their replies exceed 1048576 bytes";
        assert_eq!(notes(&cluster, 1).await, format!("Err({error:?})"));
    });
}
