//! Which messages skip their trial. Each test has its own thread, and so starts without proofs.

use std::{collections::BTreeMap, fmt::Debug, panic::catch_unwind};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned, de::Error};
use serde_json::{Value, json};

use super::super::{named, to_flavor, trial};
use crate::wire::Site;

/// Sends a value, checks that it arrives unchanged, and returns its bytes.
#[track_caller]
pub(super) fn send<T>(value: &T) -> Vec<u8>
where
    T: Serialize + DeserializeOwned + PartialEq + Debug + 'static,
{
    let bytes = named::to_tried_vec(value).unwrap();
    assert_eq!(named::from_bytes::<T>(&bytes).as_ref(), Ok(value));
    bytes
}

pub(super) fn needs_trial(value: &impl Serialize) -> bool {
    named::to_writer(value, Vec::new()).unwrap();
    let is_needed = trial::is_needed();
    trial::skip();
    is_needed
}

/// Checks that sending `good` values, however often, does not let `bad` pass.
#[track_caller]
fn assert_refused_after<T>(good: &[T], bad: T)
where
    T: Serialize + DeserializeOwned + PartialEq + Debug + 'static,
{
    for _ in 0..3 {
        good.iter().for_each(|value| drop(send(value)));
        assert!(named::to_tried_vec(&bad).is_err(), "{bad:?}");
    }
}

/// Contains any type in serde's buffer.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type")]
pub(super) enum Tagged<T> {
    Field { value: T },
}

pub(super) fn tagged<T>(value: T) -> Tagged<T> {
    Tagged::Field { value }
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Item {
    id: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
}

fn item(id: u64) -> Item {
    let name = id.is_multiple_of(2).then(|| id.to_string());
    Item { id, name }
}

#[test]
fn one_json_value_proves_all_others() {
    send(&(1, json!([1])));
    let other = json!({ "a": [null, -1, 0.5, { "b": [[u64::MAX], "text", true] }] });
    assert!(!needs_trial(&(2, other)));
}

#[test]
fn json_that_may_not_decode_is_always_tried() {
    let deep = (0..100).fold(json!(1), |inner, _| json!([inner]));
    let reserved = json!([{ "$serde_json::private::Other": "1" }]);
    for value in [deep, reserved] {
        send(&value);
        assert!(needs_trial(&value));
    }
}

#[test]
fn tagged_variant_is_proven_with_its_nested_types() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Event {
        Added { items: Vec<Item>, extra: Value },
        Replaced(Item),
        Cleared,
    }
    let events = |first: u64, count: u64| {
        let items = (first..first + count).map(item).collect();
        let extra = json!([first]);
        let replaced = Event::Replaced(item(first));
        vec![Event::Added { items, extra }, replaced]
    };

    send(&events(0, 2));
    assert!(!needs_trial(&events(1 << 40, 500)));
    assert!(needs_trial(&vec![Event::Cleared]));
}

#[test]
fn adjacently_tagged_variant_is_proven() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type", content = "content")]
    enum Event {
        Added { id: u64 },
    }
    send(&Event::Added { id: 1 });
    assert!(!needs_trial(&Event::Added { id: 1000 }));
}

#[test]
fn key_in_postcard_is_proven_beside_a_json_value() {
    let encode = || {
        trial::begin();
        to_flavor(&String::from("key"), Vec::new()).unwrap();
        named::to_writer(&json!(1), Vec::new()).unwrap();
    };
    let decode = |bytes: &[u8]| -> Result<trial::Reencode, String> {
        let value: Value = named::from_bytes(bytes).unwrap();
        Ok(Box::new(move || named::to_vec(&value).is_ok()))
    };

    encode();
    trial::run(&[1], Site::NONE, decode).unwrap();
    encode();
    assert!(!trial::is_needed());
}

#[test]
fn ordinary_type_is_proven_after_it_was_seen_beside_json() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Tree {
        Json(Value),
        Leaf,
        Node(Box<Tree>),
    }
    let tree = |depth| (0..depth).fold(Tree::Leaf, |inner, _| Tree::Node(inner.into()));

    send(&(Tree::Json(json!(1)),));
    for _ in 0..3 {
        send(&(tree(2),));
    }
    assert!(!needs_trial(&(tree(20),)));
}

#[test]
fn tagged_value_does_not_prove_the_parts_that_it_lacks() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Mark;
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Marked {
        Field { mark: Option<Mark> },
    }
    let marked = |mark| Marked::Field { mark };

    // These types decode outside the buffer.
    send(&(Some(1_u128), vec![1_u128], Some(Mark)));
    send(&BTreeMap::from([(1_u128, 1_u8)]));

    assert_refused_after(&[tagged(None)], tagged(Some(1_u128)));
    assert_refused_after(&[marked(None)], marked(Some(Mark)));
    assert_refused_after(&[tagged(vec![])], tagged(vec![1_u128]));
    let wide_keys = BTreeMap::from([(1_u128, 1_u8)]);
    assert_refused_after(&[tagged(BTreeMap::new())], tagged(wide_keys));

    let beside = |inside| (json!(1), vec![1_u128], tagged(inside));
    assert_refused_after(&[beside(vec![])], beside(vec![1_u128]));
}

#[test]
fn tagged_variant_does_not_prove_another_with_the_same_fields() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Event {
        Opened {
            id: u8,
        },
        #[serde(rename(serialize = "Other"))]
        Closed {
            id: u8,
        },
    }
    assert_refused_after(&[Event::Opened { id: 1 }], Event::Closed { id: 1 });
}

#[test]
fn tagged_variant_does_not_prove_an_omitted_field() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Listed {
        #[serde(skip_serializing_if = "Vec::is_empty")]
        ids: Vec<u8>,
    }
    let listed = |ids| tagged(Listed { ids });
    assert_refused_after(&[listed(vec![1])], listed(vec![]));
}

#[test]
fn map_in_a_tagged_enum_cannot_repeat_the_tag() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Event {
        Custom(Value),
    }
    let good = Event::Custom(json!({ "kind": 1 }));
    assert_refused_after(&[good], Event::Custom(json!({ "type": 1 })));
}

#[test]
fn later_untagged_variant_is_never_proven() {
    #[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Amount {
        Small { amount: u8 },
        Large { amount: u64 },
    }
    let good = [Amount::Small { amount: 5 }, Amount::Large { amount: 300 }];
    let bad = Amount::Large { amount: 5 };
    assert_refused_after(&good, bad);
    assert_refused_after(&good.map(tagged), tagged(bad));

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Known {
        Red,
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Color {
        Known(Known),
        Other(String),
    }
    let good = [Color::Known(Known::Red), Color::Other("Teal".into())];
    assert_refused_after(&good.map(tagged), tagged(Color::Other("Red".into())));
}

#[test]
fn untagged_variant_does_not_prove_one_with_fewer_fields() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Point {
        Plane { x: u8, y: Option<u8> },
        Line { x: u8 },
    }
    let good = tagged(Point::Plane { x: 1, y: None });
    assert_refused_after(&[good], tagged(Point::Line { x: 1 }));
}

#[test]
fn handwritten_choice_is_never_proven() {
    #[derive(Debug, PartialEq, Serialize)]
    #[serde(untagged)]
    enum Amount {
        Small(u8),
        Large(u64),
    }
    impl<'de> Deserialize<'de> for Amount {
        fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
            let value = Value::deserialize(deserializer)?;
            let small = u8::deserialize(&value).map(Self::Small);
            let amount = small.or_else(|_| u64::deserialize(&value).map(Self::Large));
            amount.map_err(D::Error::custom)
        }
    }
    assert_refused_after(&[Amount::Large(300)], Amount::Large(5));
}

#[test]
fn json_that_arrives_as_an_earlier_variant_is_not_proven() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Data {
        Ids { data: Vec<u32> },
        Raw { data: Value },
    }

    // Two empty lists cannot be told apart.
    named::to_tried_vec(&Data::Raw { data: json!([]) }).unwrap();
    let data = json!([1, 2]);
    assert!(named::to_tried_vec(&Data::Raw { data }).is_err());
}

#[test]
fn message_that_was_never_tried_gets_no_proof_from_the_next() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Fuse(#[serde(serialize_with = "blow_if_set")] bool);

    fn blow_if_set<S: Serializer>(is_set: &bool, serializer: S) -> Result<S::Ok, S::Error> {
        assert!(!is_set, "on purpose");
        serializer.serialize_bool(*is_set)
    }

    catch_unwind(|| send(&(tagged(1_u128), Fuse(true)))).unwrap_err();
    send(&[1_u64]);
    assert!(named::to_tried_vec(&(tagged(1_u128), Fuse(false))).is_err());
}
