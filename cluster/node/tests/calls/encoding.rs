//! Ordinary serde types in messages, and messages between two versions of a program.

use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::atomic::{AtomicUsize, Ordering},
};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::mpsc;
use treewarden_cluster::remote::{
    CodecError, DEPTH_MAX, Payload, RemoteMessage, RemoteRef, from_message_pack,
};
use treewarden_runtime::{Actor, Failure};
use treewarden_testkit::LogCapture;

use super::*;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Sample {
    Json(Value),
    Tagged(Tagged),
    Untagged(Untagged),
    Skipped {
        #[serde(skip_serializing_if = "Option::is_none")]
        nickname: Option<String>,
        age: u8,
    },
    Flattened {
        #[serde(flatten)]
        rest: BTreeMap<String, IpAddr>,
    },
    Plain(u128, f64, String, BTreeMap<(u8, char), ()>),
    Optional(Option<Value>),
    Offer {
        #[serde(flatten)]
        price: Option<Price>,
    },
    Adjacent(Adjacent),
    OneWay(OneWay),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", content = "content")]
enum Adjacent {
    First,
    Second,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", content = "content")]
enum OneWay {
    First,
    #[serde(rename(serialize = "Other"))]
    Second,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Price {
    amount: u128,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Tagged {
    Joined { from: IpAddr },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Unit(Unit),
    List(Vec<u8>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Unit;

impl RemoteMessage for Sample {
    const NAME: &'static str = "test/postcard";
    const VERSION: u32 = 1;
}

#[derive(Serialize, Deserialize, treewarden_macros::RemoteMessage)]
#[remote(name = "test/echo", crate = facade)]
struct Echo(Sample, Reply<Sample>);

impl From<Sample> for Echo {
    fn from(sample: Sample) -> Self {
        Self(sample, Reply::from_fn(drop))
    }
}

struct Mirror;

impl Actor for Mirror {
    type Msg = Echo;
    type Error = Failure;

    async fn handle(
        &mut self,
        Echo(sample, reply): Echo,
        _: &mut Context<Self>,
    ) -> Result<(), Failure> {
        reply.send(sample);
        Ok(())
    }
}

/// Returns a reference that reaches a new mirror over a link.
fn mirror<M: RemoteMessage>(node: &Node) -> RemoteRef<M> {
    let actor = node.system().spawn(Mirror);
    node.expose("mirror", &actor).unwrap();
    node.expose_also::<Sample, _>("mirror", &actor).unwrap();
    node.remote(&node.id(), "mirror")
}

fn unsupported_by_postcard() -> [Sample; 5] {
    let address = IpAddr::from([127, 0, 0, 1]);
    [
        Sample::Json(json!({ "text": "hello", "list": [1, -2, 0.1, null, u64::MAX] })),
        Sample::Tagged(Tagged::Joined { from: address }),
        Sample::Untagged(Untagged::Unit(Unit)),
        Sample::Skipped {
            nickname: None,
            age: 30,
        },
        Sample::Flattened {
            rest: [("home".into(), address)].into(),
        },
    ]
}

#[tokio::test]
async fn derived_messages_and_replies_carry_ordinary_serde_types() {
    let node = start("a", &[]).await;
    let mirror = mirror::<Echo>(&node);
    let long_text = "\0é".repeat(500_000);
    let plain = Sample::Plain(u128::MAX, f64::INFINITY, long_text, [((1, 'ß'), ())].into());

    for sample in unsupported_by_postcard().into_iter().chain([plain]) {
        let echo = soon(mirror.ask(|reply| Echo(sample.clone(), reply))).await;
        assert!(echo.unwrap() == sample);
    }
}

#[tokio::test]
async fn flattened_value_is_checked_after_one_that_was_empty() {
    let node = start("a", &[]).await;
    let mirror = mirror::<Echo>(&node);
    let offer = |price| Sample::Offer { price }.into();

    // The receiver would get `None`, because `flatten` cannot decode a `u128`.
    let price = Some(Price { amount: 5 });
    assert!(mirror.tell(offer(price.clone())).await.is_err());
    mirror.tell(offer(None)).await.unwrap();
    assert!(mirror.tell(offer(price)).await.is_err());
}

#[tokio::test]
async fn variant_of_an_adjacently_tagged_enum_proves_no_other_enum() {
    let node = start("a", &[]).await;
    let mirror = mirror::<Echo>(&node);
    for sample in [
        Sample::Adjacent(Adjacent::Second),
        Sample::OneWay(OneWay::First),
    ] {
        mirror.tell(sample.into()).await.unwrap();
    }
    let undecodable = Sample::OneWay(OneWay::Second);
    assert!(mirror.tell(undecodable.into()).await.is_err());
}

#[tokio::test]
async fn value_that_would_change_or_is_too_deep_is_returned() {
    let node = start("a", &[]).await;
    let mirror = mirror::<Echo>(&node);
    let deep = (0..DEPTH_MAX).fold(json!(1), |inner, _| Value::Array(vec![inner]));

    for (value, cause) in [
        (Value::Null, "would arrive as `None`"),
        (deep, "nested too deeply"),
    ] {
        let error = mirror
            .tell(Sample::Optional(Some(value)).into())
            .await
            .unwrap_err();
        assert!(error.to_string().contains(cause), "{error}");
    }
}

#[test]
fn deep_input_is_rejected_also_where_it_would_be_ignored() {
    const ARRAY_OF_ONE: u8 = 0x91;
    let deep = vec![ARRAY_OF_ONE; 1_000_000];

    let read = from_message_pack::<Value>(&deep).unwrap_err();
    let ignored = from_message_pack::<serde::de::IgnoredAny>(&deep).unwrap_err();
    for error in [read, ignored] {
        assert!(error.to_string().contains("nested too deeply"), "{error}");
    }
}

#[tokio::test]
async fn postcard_returns_what_it_cannot_decode_with_the_remedy() {
    let node = start("a", &[]).await;
    let mirror = mirror::<Sample>(&node);
    mirror.tell(Sample::Optional(None)).await.unwrap();

    for sample in unsupported_by_postcard() {
        let tried = mirror.try_tell(sample.clone()).unwrap_err().to_string();
        let delivered = soon(mirror.deliver(sample.clone()))
            .await
            .unwrap_err()
            .to_string();
        let told = mirror.tell(sample).await.unwrap_err().to_string();
        for error in [tried, delivered, told] {
            assert!(
                error.contains("derive(treewarden::RemoteMessage)"),
                "{error}"
            );
        }
    }
}

#[tokio::test]
async fn postcard_returns_json_that_earlier_messages_did_not_contain() {
    let node = start("a", &[]).await;
    let mirror = mirror::<Sample>(&node);

    for _ in 0..2 {
        mirror.tell(Sample::Optional(None)).await.unwrap();
        let error = mirror
            .tell(Sample::Optional(Some(json!(1))))
            .await
            .unwrap_err();
        assert!(error.to_string().contains("self-describing"), "{error}");
    }
}

/// Serde counts the skipped variant when it encodes this enum, but not when it decodes it.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Booking {
    Open(u32),
    #[serde(alias = "Fee")]
    Charge(u32),
    #[serde(skip)]
    #[expect(dead_code)]
    Tick,
    Deposit(u32),
    Withdraw(u32),
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Positional {
    Bookings(Vec<Booking>),
    Adjacent(Adjacent),
}

impl RemoteMessage for Positional {
    const NAME: &'static str = "test/positional";
    const VERSION: u32 = 1;
}

struct Collector(mpsc::UnboundedSender<Positional>);

impl Actor for Collector {
    type Msg = Positional;
    type Error = Failure;

    async fn handle(&mut self, message: Positional, _: &mut Context<Self>) -> Result<(), Failure> {
        self.0
            .send(message)
            .map_err(|_| Failure::msg("the test has ended"))
    }
}

fn collector(node: &Node) -> (RemoteRef<Positional>, mpsc::UnboundedReceiver<Positional>) {
    let (sender, handled) = mpsc::unbounded_channel();
    let actor = node.system().spawn(Collector(sender));
    node.expose("collector", &actor).unwrap();
    (node.remote(&node.id(), "collector"), handled)
}

#[tokio::test]
async fn postcard_returns_only_the_variants_after_a_skipped_one() {
    use Booking::{Charge, Deposit, Open, Withdraw};
    let node = start("a", &[]).await;
    let (collector, mut handled) = collector(&node);
    let unaffected = || Positional::Bookings(vec![Open(1), Charge(2)]);

    for _ in 0..2 {
        // A deposit would arrive as a withdrawal, and a withdrawal would not decode.
        for shifted in [
            vec![Deposit(5)],
            vec![Charge(2), Deposit(5)],
            vec![Withdraw(5)],
        ] {
            let told = collector.tell(Positional::Bookings(shifted)).await;
            let error = told.unwrap_err().to_string();
            assert!(error.contains("declare skipped variants last"), "{error}");
        }

        collector.tell(unaffected()).await.unwrap();
        assert_eq!(soon(handled.recv()).await, Some(unaffected()));
    }
}

#[tokio::test]
async fn postcard_checks_each_part_of_a_custom_encoding() {
    #[derive(Debug, Serialize, Deserialize)]
    struct Numbered(Booking, u8);

    impl RemoteMessage for Numbered {
        const NAME: &'static str = "test/numbered";
        const VERSION: u32 = 1;

        fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
            out.postcard(&self.0)?;
            out.postcard(&self.1)
        }
    }

    let node = start("a", &[]).await;
    let receiver = node.remote(&node.id(), "collector");
    let told = receiver.tell(Numbered(Booking::Deposit(5), 1)).await;
    let error = told.unwrap_err().to_string();
    assert!(error.contains("declare skipped variants last"), "{error}");
}

#[tokio::test]
async fn postcard_returns_an_adjacently_tagged_enum() {
    let node = start("a", &[]).await;
    let (collector, _handled) = collector(&node);

    let told = collector.tell(Positional::Adjacent(Adjacent::Second)).await;
    let error = told.unwrap_err().to_string();
    assert!(error.contains("self-describing"), "{error}");
}

/// Counts how often it is decoded.
#[derive(Serialize)]
struct Counted;

static DECODED: AtomicUsize = AtomicUsize::new(0);

impl<'de> Deserialize<'de> for Counted {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        DECODED.fetch_add(1, Ordering::Relaxed);
        <()>::deserialize(deserializer).map(|()| Self)
    }
}

struct Store;

#[treewarden_macros::actor(remote = "test/store", crate = facade)]
impl Store {
    #[ask]
    fn put(&self, _counted: Counted, _items: Vec<Option<(String, IpAddr)>>) {}

    #[ask]
    fn subtract(&self, _id: u64, id: u64) -> u64 {
        _id - id
    }
}

fn store(node: &Node) -> StoreClient {
    node.expose("store", &node.system().spawn(Store)).unwrap();
    node.remote(&node.id(), "store").into()
}

#[tokio::test]
async fn sender_decodes_only_the_first_message_of_ordinary_types() {
    let node = start("a", &[]).await;
    let store = store(&node);
    let item = Some(("home".to_owned(), IpAddr::from([127, 0, 0, 1])));

    for length in 1..=20 {
        let items = [item.clone(), None].into_iter().cycle().take(length);
        soon(store.put(Counted, items.collect())).await.unwrap();
    }
    assert_eq!(DECODED.load(Ordering::Relaxed), 1 + 20);
}

#[tokio::test]
async fn arguments_that_differ_by_an_underscore_both_arrive() {
    let node = start("a", &[]).await;
    assert_eq!(soon(store(&node).subtract(5, 2)).await, Ok(3));
}

#[derive(Serialize, Deserialize, treewarden_macros::RemoteMessage)]
#[remote(name = "test/withdrawal", crate = facade)]
#[serde(untagged)]
enum Withdrawal {
    ById { id: u64, reply: Reply<()> },
    ByName { name: String, reply: Reply<()> },
}

#[tokio::test]
async fn ask_whose_reply_an_earlier_variant_would_take_is_not_sent() {
    let node = start("a", &[]).await;
    let bank = node.remote::<Withdrawal>(&node.id(), "bank");

    let name = "a".to_owned();
    let error = soon(bank.ask(|reply| Withdrawal::ByName { name, reply }))
        .await
        .unwrap_err();
    assert!(error.to_string().contains("give the enum a tag"), "{error}");
}

/// A later version of [`Desk`].
struct NewDesk;

#[treewarden_macros::actor(remote = "test/desk", crate = facade)]
impl NewDesk {
    #[ask]
    fn added_method(&self) {}

    #[ask]
    fn total(&self, added: Option<u64>) -> u64 {
        added.unwrap_or(99)
    }

    #[ask]
    fn exits(&self, required: String) -> Vec<String> {
        vec![required]
    }
}

#[tokio::test]
async fn versions_with_an_added_method_and_optional_argument_work_together() {
    let log = LogCapture::start(tracing::Level::WARN);
    let node = start("a", &[]).await;
    node.expose("old", &desk_on(&node)).unwrap();
    node.expose("new", &node.system().spawn(NewDesk)).unwrap();
    let new_to_old = NewDeskClient::from(node.remote(&node.id(), "old"));
    let old_to_new = DeskClient::from(node.remote(&node.id(), "new"));

    assert_eq!(
        new_to_old.added_method().await,
        Err(RemoteAskError::Undecodable)
    );
    assert!(format!("{:?}", log.lines()).contains("unknown variant `AddedMethod`"));
    assert_eq!(old_to_new.exits().await, Err(RemoteAskError::Undecodable));

    assert_eq!(new_to_old.total(Some(1)).await, Ok(0));
    assert_eq!(old_to_new.total().await, Ok(99));
}

#[derive(Serialize, Deserialize, treewarden_macros::RemoteMessage)]
#[remote(name = "test/lists", crate = facade)]
enum Lists {
    WithDefault {
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        items: Vec<u8>,
    },
    WithoutDefault {
        #[serde(skip_serializing_if = "Vec::is_empty")]
        items: Vec<u8>,
    },
}

#[tokio::test]
async fn omitted_field_without_a_default_is_returned_after_good_messages() {
    let node = start("a", &[]).await;
    let lists = node.remote::<Lists>(&node.id(), "lists");

    lists
        .tell(Lists::WithDefault { items: vec![] })
        .await
        .unwrap();
    lists
        .tell(Lists::WithoutDefault { items: vec![1] })
        .await
        .unwrap();
    let error = lists
        .tell(Lists::WithoutDefault { items: vec![] })
        .await
        .unwrap_err();
    assert!(
        error.to_string().contains("missing field `items`"),
        "{error}"
    );
}
