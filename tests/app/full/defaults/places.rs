//! The places to which the unknown fields of a stored value return.

use std::collections::{HashMap, HashSet};

use serde_json::{Value, json};
use treewarden::persistence::actor::cbor;

use super::*;

#[derive(Default, Serialize, Deserialize, Stored)]
#[stored(name = "cart", version = 2, from(1 = Line), drops("fax"))]
#[serde(default)]
struct Cart {
    #[serde(alias = "first", skip_serializing_if = "Option::is_none")]
    main: Option<Line>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    list: Vec<Line>,
    #[serde(skip_serializing_if = "HashMap::is_empty")]
    map: HashMap<String, Line>,
}

#[derive(Serialize, Deserialize)]
struct Line {
    n: u32,
}

impl From<Line> for Cart {
    fn from(line: Line) -> Self {
        Self {
            main: Some(line),
            ..Self::default()
        }
    }
}

fn encoded(value: &Value) -> Vec<u8> {
    let mut bytes = Vec::new();
    cbor::encode(value, &mut bytes).unwrap();
    bytes
}

/// Returns what is stored if `next` is written over `stored`, or `None` if that is refused.
fn written(version: u32, stored: &Value, next: &Value) -> Option<Value> {
    let (_, unknown) = Cart::decode_keeping("cart", version, &encoded(stored)).unwrap();
    let bytes = match unknown {
        Some(unknown) => unknown.add_to(&encoded(next)).ok()?.0,
        None => encoded(next),
    };
    Some(cbor::decode(&bytes).unwrap())
}

#[test]
fn unknown_field_returns_to_its_place_or_refuses_the_write() {
    let line = |n: u32| json!({ "n": n });
    let noted = |n: u32| json!({ "n": n, "note": [n] });
    let many = |line: &dyn Fn(u32) -> Value| {
        let lines: HashMap<_, _> = (0..300).map(|n| (n.to_string(), line(n))).collect();
        json!({ "map": lines })
    };

    for (stored, next, expected) in [
        // A name or a key identifies a place, whatever else has changed there.
        (json!({ "a": 1 }), json!({}), Some(json!({ "a": 1 }))),
        (
            json!({ "main": noted(1) }),
            json!({ "main": line(2) }),
            Some(json!({ "main": { "n": 2, "note": [1] } })),
        ),
        (many(&noted), many(&line), Some(many(&noted))),
        (json!({ "main": noted(1) }), json!({}), None),
        (
            json!({ "map": { "x": noted(1) } }),
            json!({ "map": { "y": line(1) } }),
            None,
        ),
        // An element can move, but it cannot change or disappear.
        (
            json!({ "list": [line(1), noted(2), noted(3)] }),
            json!({ "list": [line(3), line(4), line(2)] }),
            Some(json!({ "list": [noted(3), line(4), noted(2)] })),
        ),
        (
            json!({ "list": [noted(1)] }),
            json!({ "list": [line(2)] }),
            None,
        ),
        (
            json!({ "list": [line(1), noted(1)] }),
            json!({ "list": [line(1)] }),
            None,
        ),
        // These fields are declared or known.
        (
            json!({ "fax": 1, "first": line(1), "list": [], "a": 1 }),
            json!({ "main": line(2) }),
            Some(json!({ "main": line(2), "a": 1 })),
        ),
        (
            json!({ "first": noted(1) }),
            json!({ "main": line(1) }),
            None,
        ),
    ] {
        assert_eq!(written(2, &stored, &next), expected, "{stored}");
    }

    // A conversion leaves no place for the fields that the former type has ignored.
    let next = json!({ "main": line(1) });
    assert_eq!(written(1, &noted(1), &next), None);
    let declared = json!({ "n": 1, "fax": 1 });
    assert_eq!(written(1, &declared, &next), Some(next));
}

#[test]
fn unknown_field_without_a_value_is_kept() {
    let stored = json!({ "limit": null, "list": [{ "n": 1, "note": null }] });
    let next = json!({ "list": [{ "n": 1 }] });
    assert_eq!(written(2, &stored, &next), Some(stored));
}

#[test]
fn unknown_field_never_passes_to_another_owner() {
    let line = |n: u32| json!({ "n": n });
    let noted = |n: u32| json!({ "n": n, "note": [n] });

    for (stored, next) in [
        // Two values change places, with or without a further change.
        (
            json!({ "main": noted(1), "map": { "x": line(2) } }),
            json!({ "main": line(2), "map": { "x": line(1) } }),
        ),
        (
            json!({ "map": { "x": noted(1), "y": noted(2) } }),
            json!({ "map": { "x": line(3), "y": line(4) } }),
        ),
        // The owner moves, and another value takes its place.
        (
            json!({ "main": noted(1) }),
            json!({ "main": line(2), "list": [line(1)] }),
        ),
        // Either of the equal elements can be the one that was removed or added.
        (
            json!({ "list": [noted(1), line(1)] }),
            json!({ "list": [line(1)] }),
        ),
        (
            json!({ "list": [noted(1)] }),
            json!({ "list": [line(1), line(1)] }),
        ),
    ] {
        assert_eq!(written(2, &stored, &next), None, "{stored}");
    }

    // Equal elements that stay where they are keep their fields.
    let stored = json!({ "list": [line(1), noted(1)] });
    let next = json!({ "list": [line(1), line(1), line(2)] });
    let expected = json!({ "list": [line(1), noted(1), line(2)] });
    assert_eq!(written(2, &stored, &next), Some(expected));
}

#[derive(Default, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
#[serde(default)]
struct Order {
    name: String,
    email: Option<String>,
    status: Status,
    tags: HashSet<Tag>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(tag = "is")]
enum Status {
    #[default]
    Open,
    Paid {
        cents: u32,
    },
    Refunded {
        cents: u32,
    },
}

#[derive(PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Tag {
    n: u32,
}

/// Returns what is stored after `change`, or `None` if the write is refused.
fn changed(stored: &Value, change: fn(&mut Order)) -> Option<Value> {
    let (mut order, unknown) = Order::decode_keeping("order", 1, &encoded(stored)).unwrap();
    change(&mut order);
    let mut bytes = Vec::new();
    cbor::encode(&order, &mut bytes).unwrap();
    let (merged, _) = unknown.unwrap().add_to(&bytes).ok()?;
    Some(cbor::decode(&merged).unwrap())
}

#[test]
fn renamed_field_is_never_stored_under_both_names() {
    let stored = json!({ "name": "a", "mail": "m" });
    let renamed = changed(&stored, |order| order.name = "b".into());
    assert_eq!(renamed, Some(json!({ "name": "b", "mail": "m" })));
    assert_eq!(changed(&stored, |it| it.email = Some("e".into())), None);
}

#[test]
fn unknown_field_stays_with_its_variant() {
    let stored = json!({ "status": { "is": "Paid", "cents": 1, "by": "card" } });
    let paid = changed(&stored, |order| order.status = Status::Paid { cents: 2 });
    assert_eq!(paid.unwrap()["status"]["by"], "card");

    let refund = |order: &mut Order| order.status = Status::Refunded { cents: 1 };
    assert_eq!(changed(&stored, refund), None);
    assert_eq!(changed(&stored, |order| order.status = Status::Open), None);
}

#[test]
fn elements_of_a_set_keep_their_unknown_fields() {
    let tags: Vec<_> = (0..50).map(|n| json!({ "n": n, "twice": 2 * n })).collect();
    let written = changed(&json!({ "tags": tags }), |order| order.name = "b".into());

    let mut found = written.unwrap()["tags"].as_array().unwrap().clone();
    found.sort_by_key(|tag| tag["n"].as_u64());
    assert_eq!(found, tags);
}
