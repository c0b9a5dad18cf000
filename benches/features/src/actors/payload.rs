//! Messages of the types that programs send. `benches/erlang/features.erl` builds the same ones.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// A list has one item for this many bytes, and at least one.
const ITEM_BYTES: u64 = 48;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Payload {
    Text { author: String, body: String },
    Vec(Vec<u8>),
    Bytes(Bytes),
    Rows(Vec<Row>),
    Json(Value),
    Tagged(Vec<Event>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Row {
    id: u64,
    sku: String,
    quantity: u32,
    price: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type")]
pub(crate) enum Event {
    Added { id: u64, sku: String, quantity: u32 },
    Priced { id: u64, sku: String, price: f64 },
}

impl Payload {
    /// Creates a payload of about this size.
    pub(crate) fn new(kind: &str, bytes: u64) -> Payload {
        let ids = 0..(bytes / ITEM_BYTES).max(1);
        let sku = |id: u64| format!("sku-{id:06}");
        let row = |id: u64| Row {
            id,
            sku: sku(id),
            quantity: 3,
            price: 9.5,
        };
        let object = |id: u64| json!({ "id": id, "sku": sku(id), "quantity": 3, "price": 9.5 });
        let event = |id: u64| match id % 2 {
            0 => Event::Added {
                id,
                sku: sku(id),
                quantity: 3,
            },
            _ => Event::Priced {
                id,
                sku: sku(id),
                price: 9.5,
            },
        };

        // All byte values occur, because MessagePack needs more space for half of them.
        let binary = || Vec::from_iter((0..bytes).map(|at| (at * 151) as u8));

        match kind {
            "text" => Payload::Text {
                author: "anna".into(),
                body: "x".repeat(bytes as usize - 4),
            },
            "vec" => Payload::Vec(binary()),
            "bytes" => Payload::Bytes(binary().into()),
            "rows" => Payload::Rows(ids.map(row).collect()),
            "json" => Payload::Json(ids.map(object).collect()),
            "tagged" => Payload::Tagged(ids.map(event).collect()),
            _ => panic!("no such payload: {kind}"),
        }
    }

    /// Returns the number of bytes or items, which a receiver adds up for the check.
    pub(crate) fn weight(&self) -> u64 {
        let length = match self {
            Payload::Text { body, .. } => body.len(),
            Payload::Vec(all) => all.len(),
            Payload::Bytes(all) => all.len(),
            Payload::Rows(all) => all.len(),
            Payload::Json(all) => all.as_array().unwrap().len(),
            Payload::Tagged(all) => all.len(),
        };
        length as u64
    }
}
