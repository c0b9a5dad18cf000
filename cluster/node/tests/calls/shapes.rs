//! Random values of every serde shape arrive unchanged, or are refused by their sender.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use treewarden_base::random::Random;
use treewarden_cluster::remote::{LinkCount, RemoteMessage, SharedBytes};
use treewarden_runtime::{Actor, AskError, Context, Failure, Reply};
use treewarden_test_support::seeds::seeds;

use super::*;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Shape {
    Bare,
    Integer(i64),
    Wide(u128),
    Floats(f32, f64),
    Text(String),
    Bytes(SharedBytes),
    Marker(Option<Marker>),
    Unit(Option<()>),
    Set(HashSet<u8>),
    Json(Value),
    /// Its list has no default, so it cannot be decoded if it is omitted.
    Skipping {
        #[serde(skip_serializing_if = "Vec::is_empty")]
        shapes: Vec<Shape>,
    },
    Optional(Option<Box<Shape>>),
    List(Vec<Shape>),
    Map(HashMap<String, Shape>),
    Tagged(Box<Tagged>),
    Adjacent(Box<Adjacent>),
    Untagged(Box<Untagged>),
    Flat {
        #[serde(flatten)]
        rest: BTreeMap<String, Shape>,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Marker;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Tagged {
    Empty,
    With { inner: Shape },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", content = "content")]
enum Adjacent {
    Empty,
    With(Shape),
}

/// Several variants are shadowed by an earlier one, for some of their values or for all.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Float(f64),
    Integer(i64),
    Text(String),
    Bytes(SharedBytes),
    Wide(u128),
    Short { id: u8 },
    Long { id: u8, name: String },
    Marked { mark: Option<Marker>, inner: Shape },
}

fn bytes(random: &mut Random) -> SharedBytes {
    let byte = if random.one_in(2) { b'a' } else { 0xff };
    vec![byte; random.below(20)].into()
}

fn shape(random: &mut Random, depth: usize) -> Shape {
    let number = random.next_u64() >> random.below(64);
    let inner = |random: &mut Random| shape(random, depth - 1);
    let list =
        |random: &mut Random| -> Vec<_> { (0..random.below(3)).map(|_| inner(random)).collect() };
    let named = |(index, shape): (usize, Shape)| (format!("key{index}"), shape);

    match random.below(if depth == 0 { 10 } else { 22 }) {
        0 => Shape::Bare,
        1 => Shape::Integer(number as i64),
        2 => Shape::Wide(number.into()),
        3 => Shape::Floats(number as f32, 0.1),
        4 => Shape::Text(number.to_string()),
        5 => Shape::Bytes(bytes(random)),
        6 => Shape::Marker(random.one_in(2).then_some(Marker)),
        7 => Shape::Unit(random.one_in(4).then_some(())),
        8 => Shape::Set(number.to_le_bytes().into()),
        9 => Shape::Json(json!({ "list": [number, null, 0.5] })),
        10 => Shape::Skipping {
            shapes: list(random),
        },
        11 => Shape::Optional(random.one_in(2).then(|| inner(random).into())),
        12 => Shape::List(list(random)),
        13 => Shape::Map(list(random).into_iter().enumerate().map(named).collect()),
        14 => Shape::Tagged(Tagged::Empty.into()),
        15 => Shape::Tagged(
            Tagged::With {
                inner: inner(random),
            }
            .into(),
        ),
        16 => Shape::Adjacent(Adjacent::Empty.into()),
        17 => Shape::Adjacent(Adjacent::With(inner(random)).into()),
        18 => Shape::Flat {
            rest: list(random).into_iter().enumerate().map(named).collect(),
        },
        _ => Shape::Untagged(Box::new(match random.below(8) {
            0 => Untagged::Float(0.5),
            1 => Untagged::Integer(number as i64),
            2 => Untagged::Text(number.to_string()),
            3 => Untagged::Bytes(bytes(random)),
            4 => Untagged::Wide(number.into()),
            5 => Untagged::Short { id: 1 },
            6 => Untagged::Long {
                id: 1,
                name: "a".into(),
            },
            _ => Untagged::Marked {
                mark: random.one_in(2).then_some(Marker),
                inner: inner(random),
            },
        })),
    }
}

fn shape_of_seed(seed: u64) -> Shape {
    shape(&mut Random::new(seed), 3)
}

/// Compares what it receives with the value of the same seed.
#[derive(Default)]
struct Judge {
    verdict: Option<bool>,
}

#[treewarden_macros::actor(remote = "test/judge", crate = facade)]
impl Judge {
    #[tell]
    fn show(&mut self, seed: u64, shape: Shape) {
        self.verdict = Some(shape == shape_of_seed(seed));
    }

    #[ask]
    fn verdict(&mut self) -> Option<bool> {
        self.verdict.take()
    }

    #[ask]
    fn is_unchanged(&self, seed: u64, shape: Shape) -> bool {
        shape == shape_of_seed(seed)
    }

    #[ask]
    fn create(&self, seed: u64) -> Shape {
        shape_of_seed(seed)
    }
}

#[tokio::test]
async fn random_value_arrives_unchanged_or_is_refused_by_its_sender() {
    let node = start("a", &[]).await;
    let actor = node.system().spawn(Judge::default());
    node.expose("judge", &actor).unwrap();
    node.groups().register("judge", &actor).unwrap();
    let judge = JudgeClient::from(node.remote(&node.id(), "judge"));
    let other = start("b", &[&node]).await;
    let named = JudgeClient::from(other.groups().named("judge"));

    let mut refusals = 0;
    let seeds = seeds(1000);
    for seed in seeds.clone() {
        let shape = shape_of_seed(seed);
        let is_accepted = judge.show(seed, shape.clone()).await.is_ok();
        refusals += usize::from(!is_accepted);
        let verdict = soon(judge.verdict()).await.unwrap();
        assert_eq!(
            verdict,
            is_accepted.then_some(true),
            "tell of {seed}: {shape:?}"
        );

        // The other ways to send a value agree with the tell.
        let expected = is_accepted.then_some(true);
        let by_name = soon(named.is_unchanged(seed, shape.clone())).await;
        assert_eq!(by_name.ok(), expected, "ask of {seed}: {shape:?}");
        let reply = soon(judge.create(seed)).await.map(|reply| reply == shape);
        assert_eq!(reply.ok(), expected, "reply of {seed}: {shape:?}");
    }

    assert_eq!(node.counters().count(LinkCount::MessagesNacked), 0);
    assert!(refusals <= 1 + seeds.count() / 3, "{refusals} refusals");
}

/// Requests the reply for a seed, in postcard. Its two ends can disagree about the type.
#[derive(Serialize, Deserialize)]
#[serde(bound = "R: Serialize + DeserializeOwned")]
struct InPostcard<R: Send + 'static>(u64, Reply<R>);

impl<R: Serialize + DeserializeOwned + Send + 'static> RemoteMessage for InPostcard<R> {
    const NAME: &'static str = "test/reply-in-postcard";
    const VERSION: u32 = 1;
}

#[derive(Serialize, Deserialize, treewarden_macros::RemoteMessage)]
#[remote(name = "test/reply-with-names", crate = facade)]
struct WithNames(u64, Reply<Shape>);

/// Replies to both kinds of request.
struct Source<M>(fn(M));

impl<M: Send + 'static> Actor for Source<M> {
    type Msg = M;
    type Error = Failure;

    async fn handle(&mut self, request: M, _: &mut Context<Self>) -> Result<(), Failure> {
        self.0(request);
        Ok(())
    }
}

/// Postcard would decode each variant after the first as the next one.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Payment {
    Pending,
    #[serde(skip)]
    #[allow(dead_code)]
    Unchecked,
    Declined,
    Approved,
}

fn payments_of_seed(seed: u64) -> (Shape, Vec<Payment>) {
    let payments = match seed % 4 {
        0 => vec![Payment::Pending, Payment::Declined],
        _ => vec![Payment::Pending],
    };
    (shape(&mut Random::new(seed), 1), payments)
}

#[tokio::test]
async fn random_reply_arrives_unchanged_or_its_ask_fails() {
    let node = start("a", &[]).await;
    let postcard = Source(|InPostcard(seed, reply)| reply.send(payments_of_seed(seed)));
    let named = Source(|WithNames(seed, reply)| reply.send(shape_of_seed(seed)));
    let (postcard, named) = (node.system().spawn(postcard), node.system().spawn(named));
    node.expose("postcard", &postcard).unwrap();
    node.expose("named", &named).unwrap();
    let postcard = node.remote(&node.id(), "postcard");
    let named = node.remote(&node.id(), "named");

    let mut arrivals = [0, 0];
    for seed in seeds(1000) {
        let reply = postcard.ask(|reply| InPostcard::<(Shape, Vec<Payment>)>(seed, reply));
        if let Ok(reply) = soon(reply).await {
            assert_eq!(reply, payments_of_seed(seed), "{seed}");
            arrivals[0] += 1;
        }
        if let Ok(reply) = soon(named.ask(|reply| WithNames(seed, reply))).await {
            assert_eq!(reply, shape_of_seed(seed), "{seed}");
            arrivals[1] += 1;
        }
    }
    let expected = seeds(1000).count() / 4;
    assert!(
        arrivals.iter().all(|count| *count >= expected),
        "{arrivals:?}"
    );
}

#[tokio::test]
async fn postcard_reply_with_a_further_field_fails_its_ask() {
    let node = start("a", &[]).await;
    let items =
        Source(|InPostcard(_, reply)| reply.send(vec![(1_u64, 500_u64, 3_u64), (2, 900, 1)]));
    let items = node.system().spawn(items);
    node.expose("items", &items).unwrap();

    let older = node.remote(&node.id(), "items");
    let reply = soon(older.ask(|reply| InPostcard::<Vec<(u64, u64)>>(0, reply))).await;
    assert_eq!(reply, Err(AskError::NoReply.into()));
}
