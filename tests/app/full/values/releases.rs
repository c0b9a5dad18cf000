//! Data of one release that another release, or an operator, reads.

use crate::app::simulate_small;
use std::collections::{HashMap, HashSet};

use serde_json::json;
use treewarden::app::Snapshots;
use treewarden::persistence::actor::cbor;
use treewarden::persistence::storage::Files;
use treewarden::persistence::{Expected, NewEvent, Store};
use treewarden::runtime::ActionOrder;

use super::*;

#[derive(Serialize, Deserialize)]
struct OldOrder {
    cents: u64,
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "member", version = 1)]
struct OldUser {
    total: u64,
    mail: Option<String>,
    id: bytes::Bytes,
}

#[treewarden::entity(name = "users", key = u64)]
impl OldUser {
    #[command(alias = "buy")]
    pub fn order(&mut self, order: OldOrder) -> u64 {
        self.total += order.cents;
        self.total
    }

    pub fn register(&mut self) {
        self.mail = Some("a@example.com".into());
        self.id = (0..16).collect();
    }
}

#[derive(Serialize, Deserialize)]
struct Order {
    cents: u64,
    coupon: Option<String>,
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "member", version = 1)]
struct User {
    total: u64,
    email: Option<String>,
    id: bytes::Bytes,
}

#[treewarden::entity(name = "users", key = u64)]
impl User {
    #[command(alias = "order")]
    pub fn buy(&mut self, order: Order) -> u64 {
        self.total += order.cents;
        self.total
    }
}

fn order(coupon: Option<&str>) -> Order {
    let coupon = coupon.map(Into::into);
    Order { cents: 30, coupon }
}

fn encoded(value: &impl Serialize) -> Vec<u8> {
    let mut bytes = Vec::new();
    cbor::encode(value, &mut bytes).unwrap();
    bytes
}

#[tokio::test]
async fn retry_gets_the_first_reply_after_an_upgrade_and_a_rollback() {
    let dir = temp_dir();
    let old = |users: &Entities<OldUser>| users.of(1).order(OldOrder { cents: 30 });
    let (service, users) = start(&dir).await;
    assert_eq!(old(&users).idempotency_key("1").await, Ok(30));
    service.stop().await;

    let (service, users) = start::<User>(&dir).await;
    let new = |coupon, key| users.of(1).buy(order(coupon)).idempotency_key(key);
    assert_eq!(new(None, "1").await, Ok(30));
    assert_eq!(new(Some("x"), "1").await, Err(CallError::KeyReused));
    assert_eq!(new(Some("x"), "2").await, Ok(60));
    service.stop().await;

    let (_service, users) = start(&dir).await;
    assert_eq!(old(&users).idempotency_key("2").await, Ok(60));
}

#[tokio::test]
async fn unknown_field_of_a_state_is_logged_and_counted() {
    let dir = temp_dir();
    let log = capture();
    let (service, users) = start::<OldUser>(&dir).await;
    users.of(1).register().await.unwrap();
    service.stop().await;
    let (service, users) = start::<User>(&dir).await;
    assert_eq!(users.of(1).buy(order(None)).await, Ok(30));
    assert_eq!(warnings(&log, "field=mail").len(), 1);
    assert_eq!(service.sum("app_unknown_fields_total", "member"), 1.0);
}

#[derive(Default, Serialize, Deserialize, Stored)]
#[stored(name = "profile", version = 3, from(1 = Address, 2 = Self))]
#[stored(drops("fax", "home.floor"))]
#[serde(default)]
struct Profile {
    #[serde(alias = "address")]
    home: Address,
    others: HashSet<Address>,
    named: HashMap<String, Address>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tags: Vec<u8>,
    contact: Option<Contact>,
    #[serde(flatten)]
    flat: Address,
}

#[derive(Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Address {
    #[serde(alias = "code", skip_serializing_if = "Option::is_none")]
    zip: Option<u32>,
}

impl From<Address> for Profile {
    fn from(home: Address) -> Self {
        Self {
            home,
            ..Self::default()
        }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type")]
enum Contact {
    Post(Address),
}

#[test]
fn unknown_field_is_reported_at_any_depth_unless_it_is_declared() {
    let many: HashMap<_, _> = (0..500)
        .map(|n| (n.to_string(), json!({ "code": n })))
        .collect();
    for (version, stored, expected) in [
        (3, json!({ "a": 1 }), Some("a")),
        (2, json!({ "home": { "b": 1 } }), Some("home.b")),
        (3, json!({ "address": { "c": 1 } }), Some("address.c")),
        (
            3,
            json!({ "others": [{}, { "floor": 1 }] }),
            Some("others.floor"),
        ),
        (
            3,
            json!({ "named": { "x": { "d": [1] } } }),
            Some("named.x.d"),
        ),
        (
            3,
            json!({ "contact": { "type": "Post", "e": 1 } }),
            Some("contact.e"),
        ),
        (3, json!({ "named": many, "z": 1 }), Some("z")),
        (1, json!({ "f": 1, "fax": 1 }), Some("f")),
        (
            3,
            json!({ "fax": 1, "home": { "floor": 1, "fax": 1 } }),
            None,
        ),
        (3, json!({ "address": { "code": 1 }, "code": 2 }), None),
        (3, json!({ "tags": [], "unset": null }), None),
        (
            3,
            json!({ "others": [{}, { "zip": 1 }, { "zip": 2 }] }),
            None,
        ),
    ] {
        let log = capture();
        Profile::decode("profile", version, &encoded(&stored)).unwrap();
        let lines = warnings(&log, "");
        let fields = lines
            .iter()
            .filter_map(|line| line.split_once("field=")?.1.split(' ').next());
        assert_eq!(fields.collect::<Vec<_>>(), expected.as_slice(), "{stored}");
    }
}

#[tokio::test]
async fn stored_type_without_code_is_reported_until_it_is_retired() {
    let dir = temp_dir();
    let log = capture();
    let (service, (users, ledgers)) = start_with(&dir, |app| {
        (
            app.entities::<User>().unwrap(),
            app.entities::<Ledger>().unwrap(),
        )
    })
    .await;
    for key in 0..3 {
        users
            .of(key)
            .buy(order(None))
            .idempotency_key("k")
            .await
            .unwrap();
        ledgers.of(key).add().await.unwrap();
    }
    service.stop().await;

    let releases: [(fn(&mut App), _); 2] = [
        (|app| drop(app.entities::<Ledger>()), "users"),
        (|app| app.retire_entities("users"), "ledgers"),
    ];
    for (build, unclaimed) in releases {
        let (service, ()) = start_with(&dir, build).await;
        let components = || -> Vec<_> {
            let problems = service.system.health().read().into_iter();
            problems
                .map(|problem| problem.component)
                .filter(|component| component.contains("/entities/"))
                .collect()
        };
        until("the type is reported", || !components().is_empty()).await;
        assert_eq!(components(), [format!("app/test/entities/{unclaimed}")]);
        assert_eq!(warnings(&log, unclaimed).len(), 1);
        service.stop().await;
    }
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "entry", version = 1)]
struct Entry;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "ledger", version = 3, from(1 = Self, 2 = Self))]
struct Ledger {
    total: u64,
    #[serde(default)]
    entries: u64,
}

#[treewarden::entity(
    name = "ledgers",
    key = u64,
    event = Entry,
    snapshots = Snapshots::every(10).discard_before_version(2)
)]
impl Ledger {
    fn apply(&mut self, _: &Entry) {
        self.total += 1;
        self.entries += 1;
    }

    pub fn add(&self, cx: &mut Context<Self>) {
        cx.persist(Entry);
    }

    pub fn counts(&self) -> (u64, u64) {
        (self.total, self.entries)
    }
}

/// Recovers a ledger of 12 events, from a snapshot after the tenth.
async fn recover(
    version: u32,
    snapshot: &serde_json::Value,
    has_events: bool,
) -> Result<(u64, u64), CallError> {
    let dir = temp_dir();
    start::<Ledger>(&dir).await.0.stop().await;
    let store = Store::open(Files::at(dir.path().join("store")))
        .await
        .unwrap();
    let journal = store.journal("ledgers/1");
    let entry = encoded(&Entry);
    let snapshot = encoded(snapshot);
    let events = [NewEvent::new("entry", 1, &entry); 12];
    journal.append(Expected::Any, &events).await.unwrap();
    let snapshot = NewEvent::new("ledger", version, &snapshot);
    journal.save_snapshot(10, snapshot).await.unwrap();
    if !has_events {
        journal.delete_to(10).await.unwrap();
    }
    store.close().await.unwrap();
    let (service, ledgers) = start::<Ledger>(&dir).await;
    let counts = ledgers.of(1).counts().await;
    service.stop().await;
    counts
}

#[test]
fn snapshot_that_lacks_a_field_is_replaced_by_a_replay() {
    simulate_small(async || {
        let log = capture();
        let snapshot = json!({ "total": 10 });
        assert_eq!(recover(2, &snapshot, true).await, Ok((12, 12)));
        assert_eq!(recover(3, &snapshot, true).await, Ok((12, 12)));
        assert!(warnings(&log, "lacks a field").is_empty());
        assert_eq!(recover(3, &snapshot, false).await, Ok((12, 2)));
        assert_eq!(warnings(&log, "lacks a field").len(), 1);
    });
}

#[test]
fn discarded_snapshot_is_replayed_or_fails_without_its_events() {
    simulate_small(async || {
        let wrong = json!({ "total": 500, "entries": 10 });
        assert_eq!(recover(2, &wrong, true).await, Ok((502, 12)));
        assert_eq!(recover(1, &wrong, true).await, Ok((12, 12)));
        recover(1, &wrong, false).await.unwrap_err();
    });
}

#[tokio::test]
async fn operator_commands_parse_keys_with_the_key_type() {
    let dir = temp_dir();
    let (service, users) = start::<OldUser>(&dir).await;
    let act = async |verb: &str, key: &str| {
        let mut actions = service.system.actions().all().into_iter();
        let action =
            actions.find(|action| &*action.path == "entities/users" && action.verb == verb);
        action
            .unwrap()
            .act(ActionOrder::by("test").value(key))
            .await
    };
    for key in ["007", "\"7\""] {
        users.of(7).register().await.unwrap();
        let shown = act("events", key).await.unwrap();
        assert!(
            shown.contains("00010203-0405-0607-0809-0a0b0c0d0e0f"),
            "{shown}"
        );
        act("delete", key).await.unwrap();
        assert!(users.keys(None, 10).await.unwrap().keys.is_empty());
    }
    assert_eq!(
        act("find", "008").await.unwrap(),
        act("find", "8").await.unwrap()
    );
    for verb in ["events", "delete", "find"] {
        let error = act(verb, "seven").await.unwrap_err().to_string();
        assert!(error.contains("key of users"), "{error}");
    }
}
