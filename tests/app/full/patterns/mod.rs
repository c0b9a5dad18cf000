//! Requests, bulk operations, broadcasts, histories and derived keys.

mod broadcasts;
mod bulk;
mod history;
mod requests;

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use treewarden::app::prelude::*;
use treewarden::app::{Admin, Deliveries};
use treewarden::runtime::ActionOrder;
use treewarden::testkit::{NodeFault, TestCluster, TestClusterBuilder};

use super::simulate_small;

const SECOND: Duration = Duration::from_secs(1);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "item", version = 1)]
struct Item(u64);

#[treewarden::entity(name = "items", key = String)]
impl Item {
    /// It declines at a total of 7, and fails at 13.
    pub fn add(&mut self, n: u64) -> Result<u64, ()> {
        assert_ne!(self.0, 13, "an expected panic");
        self.0 += n;
        (self.0 - n != 7).then_some(self.0).ok_or(())
    }

    pub fn set(&mut self, total: u64) {
        self.0 = total;
    }

    pub fn total(&self) -> u64 {
        self.0
    }
}

#[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "note", version = 1)]
struct Note(String);

/// Starts the work, and notes each outcome.
#[derive(Debug, Default)]
struct Desk(Vec<String>);

#[treewarden::entity(name = "desks", key = u64, event = Note)]
impl Desk {
    fn apply(&mut self, note: &Note) {
        self.0.push(note.0.clone());
    }

    pub fn note(&self, cx: &mut Context<Self>, text: String) {
        cx.persist(Note(text));
    }

    pub fn notes(&self) -> Vec<String> {
        self.0.clone()
    }

    pub fn ask(&self, cx: &mut Context<Self>, key: &str, timeout: Duration) {
        cx.request(
            cx.of::<Item>(key).add(1).timeout(timeout),
            DeskClient::replied,
        );
    }

    pub fn set_and_ask(&self, cx: &mut Context<Self>, key: &str, total: u64) {
        cx.send(cx.of::<Item>(key).set(total));
        cx.request(cx.of::<Item>(key).add(1), DeskClient::replied);
    }

    pub fn replied(&self, cx: &mut Context<Self>, outcome: Outcome<Result<u64, ()>>) {
        self.note(cx, format!("{outcome:?}"));
    }

    pub fn ask_all(&self, cx: &mut Context<Self>, count: u64) {
        let calls: Vec<_> = (0..count)
            .map(|number| cx.of::<Item>(number.to_string()).add(100 * number))
            .collect();
        cx.request_all(calls, DeskClient::gathered);
    }

    pub fn gathered(&self, cx: &mut Context<Self>, outcome: Outcome<Vec<Result<u64, ()>>>) {
        self.note(cx, format!("{outcome:?}"));
    }

    pub fn raise(&self, cx: &mut Context<Self>, items: Selection<Item>) {
        cx.bulk("visit", items, |item| item.add(100), DeskClient::visited);
    }

    pub fn erase(&self, cx: &mut Context<Self>, items: Selection<Item>) {
        cx.bulk_delete("visit", items, DeskClient::visited);
    }

    pub fn visited(&self, cx: &mut Context<Self>, outcome: Outcome<BulkCounts>) {
        let counts = outcome.into_result().map(|summary| {
            [
                summary.handled,
                summary.declined,
                summary.skipped,
                summary.discarded,
            ]
        });
        self.note(cx, format!("{counts:?}"));
    }

    pub fn cancel(&self, cx: &mut Context<Self>, name: String) {
        cx.cancel_activity(name);
    }

    pub fn shout(
        &self,
        cx: &mut Context<Self>,
        text: String,
        result: Result<(), ()>,
    ) -> Result<(), ()> {
        cx.broadcast(&text);
        result
    }

    pub fn stream(&self, cx: &mut Context<Self>, tokens: u32, pause: Duration) {
        cx.activity("answer", count_aloud, (tokens, pause), DeskClient::streamed);
    }

    pub fn streamed(&self, cx: &mut Context<Self>, outcome: Outcome<()>) {
        self.note(cx, format!("{outcome:?}"));
    }
}

async fn count_aloud(
    cx: ActivityContext,
    (tokens, pause): (u32, Duration),
) -> Result<(), ActivityError> {
    for token in 0..tokens {
        cx.broadcast(&token).await?;
        // A simulated subscriber runs only when time passes.
        if !pause.is_zero() || token % 1000 == 0 {
            sleep(pause + SECOND / 100).await;
        }
    }
    Ok(())
}

#[derive(Clone)]
struct Office {
    items: Entities<Item>,
    desks: Entities<Desk>,
    /// Each item has two keys: its total, and the next number.
    by_total: Index<Item, Item, u64>,
    admin: Admin,
}

type Cluster = TestCluster<Office>;

fn build(app: &mut App) -> Result<Office, Failure> {
    let items = app.entities::<Item>()?;
    let desks = app.entities()?;
    let view = app.view(&items, "items", |row, _, item: &Item| {
        *row = Some(item.clone())
    })?;
    let by_total = app.index_many(&view, "total", |item| [item.0, item.0 + 1])?;
    app.activity("count", count_aloud)?;
    app.bulk("visit", 10)?;
    let admin = app.admin();
    Ok(Office {
        items,
        desks,
        by_total,
        admin,
    })
}

async fn start(nodes: usize) -> (Cluster, Office, DeskClient) {
    let cluster = TestCluster::start(nodes, build).await.unwrap();
    let office = cluster
        .node((cluster.owner(1).unwrap_or(0) + 1) % nodes)
        .clone();
    let desk = office.desks.of(1);
    (cluster, office, desk)
}

/// Waits for this number of notes, and gives a duplicate the time to follow.
async fn notes(desk: &DeskClient, count: usize) -> Vec<String> {
    desk.wait_until(|desk| desk.0.len() >= count).await.unwrap();
    sleep(2 * SECOND).await;
    desk.notes().await.unwrap()
}

async fn operate(cluster: &Cluster, path: &str, verb: &str, value: &str) -> String {
    let actions = cluster.system(0).actions().all();
    let action = actions
        .iter()
        .find(|action| action.path.ends_with(path) && action.verb == verb);
    action
        .unwrap()
        .act(ActionOrder::by("test").value(value))
        .await
        .unwrap()
}

/// Discards the only failing message.
async fn discard_stuck(cluster: &Cluster) {
    let list = operate(cluster, "test/messages", "list", "").await;
    let is_id = |word: &&str| {
        word.split_once(':')
            .is_some_and(|parts| parts.1.parse::<u64>().is_ok())
    };
    let id = list.split_whitespace().find(is_id).expect(&list);
    operate(cluster, "test/messages", "discard", id).await;
}

#[test]
fn derived_key_round_trips_and_its_prefix_selects_one_tenant() {
    #[derive(Debug, PartialEq, EntityKey)]
    struct Key {
        tenant: String,
        r#type: u8,
    }
    let tenants = ["a", "ab", "a/b", "a/", "a%2F", "%", "%25", "", "ü /"];
    for tenant in tenants {
        let key = Key {
            tenant: tenant.into(),
            r#type: 1,
        };
        let text = key.to_string();
        assert_eq!(text.parse(), Ok(key));
        for other in tenants {
            assert_eq!(
                text.starts_with(&Key::tenant_prefix(other)),
                other == tenant
            );
        }
    }
    let error = |text: &str| text.parse::<Key>().unwrap_err().to_string();
    assert!(error("a/b/1").contains("expected tenant/type"));
    assert!(error("a/x").contains("\"x\" is not a valid type"));
}

#[test]
fn handler_can_return_a_bare_write_token() {
    let response =
        axum::response::IntoResponse::into_response("w1-7".parse::<WriteToken>().unwrap());
    assert_eq!(response.headers()["write-token"], "w1-7");
}
