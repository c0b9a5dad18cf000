//! The two forms of a byte vector in MessagePack.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    fmt::Debug,
};

use serde::{Deserialize, Deserializer, Serialize, de::DeserializeOwned};
use serde_json::json;

use super::{
    super::named,
    proofs::{needs_trial, send, tagged},
};

const LEN: usize = 1000;

/// Decodes a vector from serde's buffer.
#[derive(Deserialize)]
#[serde(untagged)]
enum Body {
    List(Vec<u8>),
}

/// Returns bytes that take two bytes each in a list, and are valid UTF-8.
fn bytes() -> Vec<u8> {
    "é".repeat(LEN / 2).into()
}

/// Sends a value until its form is settled, and returns whether its vector is a binary.
#[track_caller]
fn becomes_binary<T>(value: &T) -> bool
where
    T: Serialize + DeserializeOwned + PartialEq + Debug + 'static,
{
    send(value);
    send(value);
    send(value).windows(LEN).any(|window| window == bytes())
}

#[test]
fn byte_vector_becomes_a_binary_anywhere_in_a_message() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Upload {
        Part { number: u32, body: Option<Vec<u8>> },
    }
    let body = Some(bytes());

    assert!(becomes_binary(&bytes()));
    assert!(becomes_binary(&Upload::Part { number: 1, body }));
    assert!(becomes_binary(&bytes().into_boxed_slice()));
    assert!(becomes_binary(&vec![vec![], bytes(), vec![1]]));
    assert!(becomes_binary(&BTreeMap::from([(1, bytes())])));
    assert!(becomes_binary(&(VecDeque::from(bytes()), bytes())));

    let beside_json = (json!([1]), tagged(1), bytes());
    assert!(becomes_binary(&beside_json));
    assert!(!needs_trial(&beside_json));
}

#[test]
fn byte_vector_stays_a_list_where_serde_buffers_it() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Body {
        Text(String),
        Binary(Vec<u8>),
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Flat {
        #[serde(flatten)]
        parts: BTreeMap<String, Vec<u8>>,
    }
    let flat = |parts| Flat { parts };
    assert!(becomes_binary(&bytes()));

    assert!(!becomes_binary(&tagged(bytes())));
    assert!(!needs_trial(&tagged(bytes())));
    assert!(!becomes_binary(&Body::Binary(bytes())));
    send(&flat([].into()));
    assert!(!becomes_binary(&flat([("a".into(), bytes())].into())));
    becomes_binary(&(bytes(), tagged(bytes())));
}

#[test]
fn proof_of_its_type_does_not_make_a_vector_a_binary() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Upload {
        #[serde(deserialize_with = "buffered")]
        body: Option<Vec<u8>>,
    }
    fn buffered<'de, D: Deserializer<'de>>(body: D) -> Result<Option<Vec<u8>>, D::Error> {
        Ok(Option::deserialize(body)?.map(|Body::List(list)| list))
    }

    assert!(becomes_binary(&Some(bytes())));
    send(&Upload { body: None });
    let body = Some(bytes());
    assert!(!becomes_binary(&Upload { body }));
}

#[test]
fn binary_decodes_as_any_sequence_of_numbers() {
    assert!(becomes_binary(&bytes()));
    let binary = send(&bytes());

    let wide: Vec<u16> = bytes().into_iter().map(u16::from).collect();
    assert_eq!(named::from_bytes(&binary), Ok(wide));
    assert_eq!(named::from_bytes(&binary), Ok(VecDeque::from(bytes())));
    assert_eq!(named::from_bytes(&binary), Ok(BTreeSet::from_iter(bytes())));

    // A receiver needs no knowledge of this form.
    assert_eq!(rmp_serde::from_slice::<Vec<u8>>(&binary).unwrap(), bytes());
}

#[test]
fn value_that_is_no_message_keeps_its_list() {
    assert!(becomes_binary(&bytes()));
    let list = rmp_serde::to_vec(&bytes()).unwrap();
    assert_eq!(named::to_vec(&bytes()), Ok(list));
}

#[test]
fn array_that_decodes_as_a_vector_proves_no_other_vector() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(try_from = "Vec<u8>")]
    struct Key([u8; 32]);

    impl TryFrom<Vec<u8>> for Key {
        type Error = &'static str;

        fn try_from(bytes: Vec<u8>) -> Result<Self, Self::Error> {
            bytes.try_into().map(Self).or(Err("a key has 32 bytes"))
        }
    }

    send(&(Key([1; 32]), tagged(vec![2_u8; 32])));
    assert!(!becomes_binary(&(Key([1; 32]), tagged(bytes()))));
}

#[test]
fn adjacently_tagged_variants_have_separate_proofs() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type", content = "content")]
    enum Upload {
        Plain(Vec<u8>),
        Buffered(#[serde(deserialize_with = "buffered")] Vec<u8>),
    }
    fn buffered<'de, D: Deserializer<'de>>(body: D) -> Result<Vec<u8>, D::Error> {
        Body::deserialize(body).map(|Body::List(list)| list)
    }

    assert!(becomes_binary(&Upload::Plain(bytes())));
    send(&Upload::Buffered(vec![1]));
    assert!(!becomes_binary(&Upload::Buffered(bytes())));
}
