//! Random values of every serde shape arrive unchanged, or are refused by their sender.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use treewarden_base::random::Random;
use treewarden_cluster::remote::{LinkCount, SharedBytes};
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
    let named = JudgeClient::from(node.groups().named("judge"));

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
