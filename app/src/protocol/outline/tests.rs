use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::*;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "lowercase")]
enum Command {
    #[serde(alias = "add")]
    Order {
        #[serde(alias = "items")]
        lines: Vec<Line>,
    },
    Patch {
        patch: Patch,
    },
    Gift(Gift),
}

#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Gift {
    Wrapped { cents: u64, note: Color },
    Plain { cents: u64 },
}

#[derive(Serialize, Deserialize)]
enum Color {
    Red,
}

#[derive(Serialize, Deserialize)]
struct Line {
    cents: u64,
    coupon: Option<String>,
    #[serde(default = "euros")]
    currency: String,
    #[serde(default)]
    tags: BTreeMap<String, u8>,
    #[serde(default)]
    image: Bytes,
}

fn euros() -> String {
    "EUR".into()
}

#[derive(Serialize, Deserialize)]
struct Patch {
    #[serde(flatten)]
    contact: Contact,
}

#[derive(Serialize, Deserialize)]
struct Contact {
    #[serde(skip_serializing_if = "Option::is_none")]
    phone: Option<String>,
}

/// The names that any release has had.
const NAMES: [&str; 12] = [
    "add", "cents", "coupon", "currency", "gift", "image", "items", "lines", "note", "order",
    "patch", "tags",
];

fn bytes(value: &impl Serialize) -> Vec<u8> {
    let mut bytes = Vec::new();
    cbor::encode(value, &mut bytes).unwrap();
    bytes
}

fn recode(command: &[u8]) -> Result<(Vec<u8>, Names), CodecError> {
    super::recode::<Command>(command)
}

#[test]
fn variants_and_arguments_are_found_with_their_aliases() {
    assert_eq!(Variant::of::<Command>("other"), Variant::Unknown);
    assert_eq!(Variant::of::<Color>("Red"), Variant::Other);
    assert_eq!(Variant::of::<Line>("cents"), Variant::Other);
    let arguments = Variant::Arguments(&["items", "lines"]);
    assert_eq!(Variant::of::<Command>("add"), arguments);
}

fn record(command: &Json) -> Replied {
    Replied {
        entity: "orders/1".into(),
        key: "k".into(),
        at_ms: 0,
        command: fingerprint(&bytes(command)),
        reply: Bytes::new(),
        outline: outline(&bytes(command), &NAMES, "k"),
        retrier: None,
    }
}

/// Sends `retry` as this release encodes it.
fn repeats(first: &Replied, retry: &Json) -> bool {
    is_repeated(first, &recode(&bytes(retry)).unwrap().0, recode).unwrap()
}

fn order(line: Json) -> Json {
    json!({ "order": { "lines": [line] } })
}

#[test]
fn retry_matches_after_each_compatible_change() {
    for first in [
        order(json!({ "cents": 30 })),
        order(json!({ "cents": 30, "gift": null })),
        order(json!({ "cents": 30, "gift": { "for": "Ann" } })),
        json!({ "add": { "items": [{ "cents": 30 }] } }),
        json!({ "order": { "lines": [{ "cents": 30 }], "note": "removed" } }),
    ] {
        assert!(
            repeats(&record(&first), &order(json!({ "cents": 30 }))),
            "{first}"
        );
        assert!(
            !repeats(&record(&first), &order(json!({ "cents": 31 }))),
            "{first}"
        );
    }
    let array_becomes_bytes = order(json!({ "cents": 30, "image": [7, 200] }));
    assert!(repeats(&record(&array_becomes_bytes), &array_becomes_bytes));
}

#[test]
fn retry_from_an_older_caller_matches_the_added_default() {
    let first = record(&order(json!({ "cents": 30, "currency": "EUR" })));
    let retry = bytes(&order(json!({ "cents": 30 })));
    assert!(is_repeated(&first, &retry, recode).unwrap());
}

#[test]
fn different_commands_never_match() {
    let commands = [
        order(json!({ "cents": 1 })),
        order(json!({ "cents": 30 })),
        order(json!({ "cents": 30, "coupon": "1" })),
        order(json!({ "cents": 30, "coupon": "USD" })),
        order(json!({ "cents": 30, "currency": "USD" })),
        order(json!({ "cents": 30, "coupon": "EUR", "currency": "USD" })),
        order(json!({ "cents": 30, "tags": { "a": 0 } })),
        order(json!({ "cents": 30, "image": [7] })),
        json!({ "order": { "lines": [{ "cents": 30 }, { "cents": 40 }] } }),
        json!({ "order": { "lines": [{ "cents": 40 }, { "cents": 30 }] } }),
        json!({ "gift": { "cents": 30 } }),
        json!({ "gift": { "cents": 30, "note": "Red" } }),
        json!({ "patch": { "patch": {} } }),
        json!({ "patch": { "patch": { "phone": "123" } } }),
    ];
    for first in &commands {
        for retry in &commands {
            assert_eq!(
                repeats(&record(first), retry),
                first == retry,
                "{first} {retry}"
            );
        }
        assert!(!is_repeated(&record(first), &[], recode).unwrap());
    }
}

#[test]
fn record_without_an_outline_matches_also_with_added_fields() {
    let command = order(json!({ "cents": 30, "coupon": null }));
    let mut first = record(&command);
    first.outline.clear();
    assert!(is_repeated(&first, &bytes(&command), recode).unwrap());
    assert!(repeats(&first, &command));
    assert!(!repeats(
        &first,
        &order(json!({ "cents": 30, "currency": "USD" }))
    ));
}

#[test]
fn long_command_has_no_outline_and_still_matches() {
    let command = json!({ "order": { "lines": vec![json!({ "cents": 30 }); ITEMS_MAX / 3] } });
    let first = record(&command);
    assert!(first.outline.is_empty() && repeats(&first, &command));
}

#[test]
fn retry_in_the_encoding_of_a_newer_release_is_an_error() {
    let first = record(&order(json!({ "cents": 30 })));
    is_repeated(&first, &bytes(&json!({ "buy": {} })), recode).unwrap_err();
}

#[test]
fn outline_has_a_fixed_format_without_the_arguments() {
    let outline = record(&json!({ "note": "secret" })).outline;
    assert_eq!(
        format!("{outline:x}"),
        "a1646e6f74654d747001f2ff9cca552fe69e1bf1"
    );
}
