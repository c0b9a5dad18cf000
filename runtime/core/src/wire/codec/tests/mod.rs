mod byte_vectors;
mod proofs;

use std::{collections::BTreeMap, net::Ipv4Addr, thread};

use serde::{Deserialize, Serialize};

use super::*;

/// Recurses through each of serde's containers.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Value {
    End,
    Newtype(Box<Value>),
    Tuple(u8, Box<Value>),
    Struct { next: Box<Value> },
    InOption(Option<Box<Value>>),
    InSeq(Vec<Value>),
    InTuple((u8, Box<Value>)),
    InKey(BTreeMap<Value, u8>),
    InMap(BTreeMap<u8, Value>),
    InNewtype(Newtype),
    InTupleStruct(Pair),
    InStruct(Named),
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Newtype(Box<Value>);

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Pair(u8, Box<Value>);

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Named {
    next: Box<Value>,
}

type Wrap = fn(Value) -> Value;

/// Each way to nest a value, with the levels that it adds.
const SHAPES: [(usize, Wrap); 11] = [
    (1, |inner| Value::Newtype(inner.into())),
    (1, |inner| Value::Tuple(0, inner.into())),
    (1, |inner| Value::Struct { next: inner.into() }),
    (2, |inner| Value::InOption(Some(inner.into()))),
    (2, |inner| Value::InSeq(vec![inner])),
    (2, |inner| Value::InTuple((0, inner.into()))),
    (2, |inner| Value::InKey([(inner, 0)].into())),
    (2, |inner| Value::InMap([(0, inner)].into())),
    (2, |inner| Value::InNewtype(Newtype(inner.into()))),
    (2, |inner| Value::InTupleStruct(Pair(0, inner.into()))),
    (2, |inner| Value::InStruct(Named { next: inner.into() })),
];

/// Runs `test` with the stack size of a tokio worker.
fn on_worker_stack(test: impl FnOnce() + Send + 'static) {
    let worker = thread::Builder::new().stack_size(2 << 20).spawn(test);
    worker.unwrap().join().unwrap();
}

#[test]
fn encoding_and_decoding_refuse_the_same_level() {
    on_worker_stack(|| {
        for (shape, (levels, wrap)) in SHAPES.into_iter().enumerate() {
            let deepest = (0..DEPTH_MAX / levels).fold(Value::End, |value, _| wrap(value));
            let bytes = to_vec(&deepest).unwrap();
            assert_eq!(bytes, postcard::to_vec(&deepest).unwrap());
            let decoded = from_bytes::<Value>(&bytes).map(|value| value == deepest);
            assert_eq!(decoded, Ok(true), "shape {shape}");

            let too_deep = Value::Newtype(deepest.into());
            assert_eq!(to_vec(&too_deep), Err(Error::TooDeep), "shape {shape}");
            let bytes = postcard::to_vec(&too_deep).unwrap();
            let refusal = from_bytes::<Value>(&bytes).err();
            assert_eq!(refusal, Some(Error::TooDeep), "shape {shape}");
        }
    });
}

#[test]
fn large_recursive_type_is_refused_before_the_stack_overflows() {
    #[derive(Deserialize)]
    struct Large {
        _next: Option<Box<Large>>,
        _data: [[u64; 32]; 8],
    }
    on_worker_stack(|| {
        let refusal = from_bytes::<Large>(&[1; 100_000]).err();
        assert_eq!(refusal, Some(Error::TooDeep));
    });
}

#[test]
fn flat_values_are_encoded_as_postcard_encodes_them() {
    let numbers = (-1_i8, u128::MAX, i128::MIN, 0.5_f32, 'ß', true, ());
    // An address has another form in human-readable formats.
    let value = (numbers, "text", None::<u8>, Ipv4Addr::LOCALHOST);
    let mut bytes = to_vec(&value).unwrap();
    assert_eq!(bytes, postcard::to_vec(&value).unwrap());
    bytes.push(7);
    assert_eq!(take_from_bytes(&bytes), Ok((value, &[7][..])));
}

#[test]
fn decoding_errors_state_their_cause() {
    fn message<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> String {
        from_bytes::<T>(bytes).err().unwrap().to_string()
    }
    assert!(message::<u8>(&[]).contains("ends before the value"));
    assert!(message::<u16>(&[255, 255, 255]).contains("invalid integer"));
    assert!(message::<bool>(&[2]).contains("invalid `bool`"));
    assert!(message::<Option<u8>>(&[2]).contains("invalid `Option`"));
    assert!(message::<String>(&[1, 255]).contains("invalid UTF-8"));
    assert!(message::<char>(&[0]).contains("invalid `char`"));
    assert!(message::<std::num::NonZeroU8>(&[0]).contains("rejected the value"));
    assert!(message::<serde::de::IgnoredAny>(&[0]).contains("self-describing"));
}

/// Postcard's feature `custom-errors` enlarges its errors, which costs only code size. This is
/// therefore a test and not a constant assertion, which would fail a program with that feature.
#[test]
fn postcard_is_told_from_message_pack_at_compile_time() {
    use postcard::{BufferFull, DeserializerError, SerializerError, UnexpectedEnd};
    use std::convert::Infallible;

    type Encoding = SerializerError<BufferFull, Infallible>;
    type Decoding = DeserializerError<UnexpectedEnd, Infallible>;
    assert!(!named::is_possible::<Encoding>());
    assert!(!named::is_possible::<Decoding>());
}

#[test]
fn named_encoding_refuses_only_an_empty_value_directly_in_a_some() {
    #[derive(Serialize)]
    struct Newtype(Option<u8>);

    assert!(super::named::to_vec(&Some(Newtype(None))).is_err());
    assert!(super::named::to_vec(&Some([None::<u8>])).is_ok());
    assert!(super::named::to_vec(&(Some(1), [None::<u8>])).is_ok());
}

#[test]
fn unit_variant_and_unit_struct_can_gain_their_first_field() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Old {
        Flush,
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct OldPing;
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum New {
        Flush { prefix: Option<u8> },
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct NewPing {
        prefix: Option<u8>,
    }
    #[derive(Debug, Serialize, Deserialize)]
    enum Retyped {
        Flush(u8),
    }

    let old = named::to_vec(&(Old::Flush, OldPing)).unwrap();
    let new = |prefix| (New::Flush { prefix }, NewPing { prefix });
    assert_eq!(named::from_bytes(&old), Ok(new(None)));
    let new = named::to_vec(&new(Some(1))).unwrap();
    assert_eq!(named::from_bytes(&new), Ok((Old::Flush, OldPing)));

    let retyped = named::to_vec(&Retyped::Flush(1)).unwrap();
    assert!(named::from_bytes::<Old>(&retyped).is_err());
    assert!(named::from_bytes::<Retyped>(&named::to_vec(&Old::Flush).unwrap()).is_err());
}
