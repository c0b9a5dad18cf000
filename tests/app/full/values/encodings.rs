//! Values that would not survive their encoding.

use std::collections::{BinaryHeap, HashMap, HashSet};
use std::fmt::Debug;
use std::net::IpAddr;
use std::time::Duration;

use treewarden::persistence::actor::cbor;

use super::*;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
enum Price {
    Plain {
        cents: u64,
    },
    Reduced {
        cents: u64,
        discount: u64,
    },
    /// It serializes exactly like `Plain`.
    Refund {
        cents: u64,
    },
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Login {
    Network { from: IpAddr },
}

#[derive(Clone, Debug, Serialize, Deserialize, Stored)]
#[stored(name = "value", version = 1)]
enum Value {
    Prices(Vec<Price>),
    Patch { phone: Option<Option<u8>> },
    Login(Login),
}

/// The field that keeps each of the first values from surviving.
const FIELDS: [&str; 3] = ["Prices.discount`", "Patch.phone`", "Login.from`"];
const UNDETECTABLE: usize = 3;

fn value(n: usize) -> Value {
    match n {
        0 => Value::Prices(vec![Price::Reduced {
            cents: 100,
            discount: 30,
        }]),
        1 => Value::Patch { phone: Some(None) },
        2 => Value::Login(Login::Network {
            from: [127, 0, 0, 1].into(),
        }),
        _ => Value::Prices(vec![Price::Refund { cents: 5 }]),
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "slot", version = 1)]
struct Slot(Option<Value>);

#[treewarden::entity(name = "slots", key = u8)]
impl Slot {
    pub fn pass(&mut self, _value: Value) {}

    pub fn store(&mut self, n: usize) {
        self.0 = Some(value(n));
    }

    pub fn reply(&mut self, n: usize) -> Value {
        value(n)
    }

    pub fn send(&mut self, cx: &mut Context<Self>, n: usize) {
        cx.send(cx.myself().pass(value(n)));
    }

    pub fn schedule(&mut self, cx: &mut Context<Self>, n: usize) {
        cx.timer("later", Duration::ZERO, cx.myself().pass(value(n)));
    }

    pub fn deliver(&mut self, cx: &mut Context<Self>, n: usize) {
        cx.deliver(value(n));
    }

    pub fn show(&self) -> String {
        format!("{:?}", self.0)
    }
}

#[derive(Default)]
struct History(String);

#[treewarden::entity(name = "histories", key = u8, event = Value)]
impl History {
    fn apply(&mut self, event: &Value) {
        self.0 += &format!("{event:?}");
    }

    pub fn store(&self, cx: &mut Context<Self>, n: usize) {
        cx.persist(value(n));
    }

    pub fn show(&self) -> &str {
        &self.0
    }
}

fn build(app: &mut App) -> (Entities<Slot>, Entities<History>) {
    app.outbox::<Value>("values", async |_| Ok(())).unwrap();
    (app.entities().unwrap(), app.entities().unwrap())
}

#[track_caller]
fn assert_rejected(result: Result<impl Debug, CallError>, field: &str) {
    let names_field = matches!(&result, Err(CallError::Rejected(cause)) if cause.contains(field));
    assert!(names_field, "{field}: {result:?}");
}

#[tokio::test]
async fn lossy_argument_reply_or_effect_is_rejected_with_its_field() {
    let dir = temp_dir();
    let (_service, (slots, _)) = start_with(&dir, build).await;
    let slot = slots.of(1);
    for (n, field) in FIELDS.into_iter().enumerate() {
        assert_rejected(slot.pass(value(n)).await, field);
        assert_rejected(slot.reply(n).await, field);
        assert_rejected(slot.reply(n).idempotency_key("k").await, field);
        assert_rejected(slot.send(n).await, field);
        assert_rejected(slot.schedule(n).await, field);
        assert_rejected(slot.deliver(n).await, field);
    }
    assert!(slots.keys(None, 10).await.unwrap().keys.is_empty());
}

#[tokio::test]
async fn lossy_state_or_event_is_refused_and_its_field_is_logged() {
    let dir = temp_dir();
    let log = capture();
    let (_service, (slots, histories)) = start_with(&dir, build).await;
    let refused = Err(AskError::NotEncoded.into());
    for (n, field) in FIELDS.into_iter().enumerate() {
        assert_eq!(slots.of(1).store(n).await, refused);
        assert_eq!(histories.of(1).store(n).await, refused);
        assert_eq!(warnings(&log, field).len(), 2);
    }
    assert_eq!(slots.of(1).show().await.unwrap(), "None");
    assert_eq!(histories.of(1).show().await.unwrap(), "");
}

#[tokio::test]
async fn lossy_row_is_not_stored_in_a_view() {
    let dir = temp_dir();
    let log = capture();
    let (_service, (slots, view)) = start_with(&dir, |app| {
        let (slots, _) = build(app);
        let view = app.view(&slots, "rows", |row, _, _| *row = Some(value(0)));
        (slots, view.unwrap())
    })
    .await;
    slots.of(1).store(UNDETECTABLE).await.unwrap();
    until_async("the view logs the field", async || {
        assert!(!matches!(view.get(1).await, Ok(Some(_))));
        !warnings(&log, FIELDS[0]).is_empty()
    })
    .await;
}

#[tokio::test]
async fn restart_changes_nothing_even_if_a_loss_is_undetectable() {
    let dir = temp_dir();
    let (service, (slots, histories)) = start_with(&dir, build).await;
    slots.of(1).store(UNDETECTABLE).await.unwrap();
    histories.of(1).store(UNDETECTABLE).await.unwrap();
    let seen = (slots.of(1).show().await, histories.of(1).show().await);
    service.stop().await;
    let (_service, (slots, histories)) = start_with(&dir, build).await;
    assert_eq!(
        (slots.of(1).show().await, histories.of(1).show().await),
        seen
    );
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "room", version = 1)]
struct Room {
    #[serde(skip)]
    online: u64,
}

#[treewarden::entity(name = "rooms", key = u8)]
impl Room {
    pub fn join(&mut self) -> u64 {
        self.online += 1;
        self.online
    }

    #[command(rollback_on_err = false)]
    pub fn knock(&mut self) -> Result<(), u64> {
        self.online += 1;
        Err(self.online)
    }
}

#[tokio::test]
async fn skipped_field_of_a_state_lasts_while_the_entity_is_active() {
    let dir = temp_dir();
    let (_service, rooms) = start::<Room>(&dir).await;
    rooms.of(1).join().await.unwrap();
    assert_eq!(rooms.of(1).join().await, Ok(2));
    for count in 1..=2 {
        assert_eq!(rooms.of(2).knock().await, Ok(Err(count)));
    }
    assert_eq!(rooms.keys(None, 10).await.unwrap().keys.len(), 1);
}

#[test]
fn unordered_collections_and_nan_are_accepted() {
    let sets: HashMap<u8, HashSet<u8>> = (0..30).map(|n| (n, (0..n).collect())).collect();
    let json = serde_json::json!({ "a": [null, 1.0, -1, u64::MAX] });
    let value = (
        sets,
        (0..30).collect::<BinaryHeap<_>>(),
        -f32::NAN,
        Some(json),
    );
    cbor::encode_checked(&value, &mut Vec::new()).unwrap();
}

#[test]
fn value_whose_encoding_varies_is_accepted() {
    #[derive(Clone, Serialize, Deserialize)]
    #[serde(from = "String", into = "String")]
    struct Letters(HashSet<char>);

    impl From<String> for Letters {
        fn from(text: String) -> Self {
            Self(text.chars().collect())
        }
    }

    impl From<Letters> for String {
        fn from(letters: Letters) -> Self {
            letters.0.into_iter().collect()
        }
    }

    for last in 'b'..='z' {
        cbor::encode_checked(&Letters(('a'..=last).collect()), &mut Vec::new()).unwrap();
    }
}

#[test]
fn former_version_with_tuple_keys_is_converted() {
    type Cells = HashMap<(u8, u8), u8>;

    #[derive(Serialize, Deserialize, Stored)]
    #[stored(name = "board", version = 2, from(1 = Cells))]
    struct Board(usize);

    impl From<Cells> for Board {
        fn from(cells: Cells) -> Self {
            Self(cells.len())
        }
    }

    let mut bytes = Vec::new();
    cbor::encode(&Cells::from([((1, 2), 3)]), &mut bytes).unwrap();
    assert_eq!(Board::decode("board", 1, &bytes).unwrap().0, 1);
}
