//! `#[derive(Stored)]`, its CBOR codec, and `StoredSamples`.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::net::IpAddr;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use treewarden::Stored;
use treewarden::persistence::actor::{CodecError, cbor};

#[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "price", version = 1)]
struct PriceV1 {
    euros: u32,
}

#[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "price", version = 2, from(1 = PriceV1))]
struct Price {
    cents: u64,
}

impl From<PriceV1> for Price {
    fn from(old: PriceV1) -> Self {
        let cents = 100 * u64::from(old.euros);
        Self { cents }
    }
}

/// The release between the two: it reads version 2 and writes version 1.
#[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "price", version = 1, from(2 = Price))]
struct Prepared {
    euros: u32,
}

impl TryFrom<Price> for Prepared {
    type Error = std::num::TryFromIntError;

    fn try_from(next: Price) -> Result<Self, Self::Error> {
        let euros = (next.cents / 100).try_into()?;
        Ok(Self { euros })
    }
}

fn reread<T: Stored>(value: &impl Stored) -> Result<T, String> {
    let (name, version) = value.format();
    let mut bytes = Vec::new();
    let decoded = value
        .encode(&mut bytes)
        .and_then(|()| T::decode(name, version, &bytes));
    decoded.map_err(|error| error.to_string())
}

fn encoded(value: &impl Serialize) -> Result<Vec<u8>, CodecError> {
    let mut bytes = Vec::new();
    cbor::encode(value, &mut bytes).map(|()| bytes)
}

fn recoded<T: Serialize + DeserializeOwned>(value: &T) -> T {
    cbor::decode(&encoded(value).unwrap()).unwrap()
}

#[track_caller]
fn assert_round_trips<T: Serialize + DeserializeOwned + PartialEq + Debug>(value: T) {
    assert_eq!(recoded(&value), value);
}

#[test]
fn value_has_fixed_bytes_and_old_versions_are_converted() {
    let mut bytes = Vec::new();
    Price { cents: 300 }.encode(&mut bytes).unwrap();
    assert_eq!(bytes, b"\xa1\x65cents\x19\x01\x2c");
    assert_eq!(Price { cents: 300 }.format(), ("price", 2));
    assert_eq!(reread(&PriceV1 { euros: 3 }), Ok(Price { cents: 300 }));
}

#[test]
fn unknown_name_or_version_is_an_error() {
    let error = |name, version| {
        Price::decode(name, version, b"\xa1\x65cents\x01")
            .unwrap_err()
            .to_string()
    };
    assert_eq!(
        error("prices", 2),
        r#"expected a stored "price", but found "prices""#
    );
    assert!(error("price", 3).contains("newer release, and this one reads up to version 2"));
    assert!(error("price", 0).contains("add `from(0 = Type)`"));
}

#[test]
fn release_can_read_the_next_version_and_write_the_current_one() {
    let rolled_back: Prepared = reread(&Price { cents: 300 }).unwrap();
    assert_eq!(reread(&rolled_back), Ok(PriceV1 { euros: 3 }));
    let error = reread::<Prepared>(&Price { cents: u64::MAX }).unwrap_err();
    let cause = u32::try_from(u64::MAX).unwrap_err().to_string();
    assert!(error.contains(&cause), "{error}");
}

#[test]
fn variant_is_stored_under_its_serde_name() {
    macro_rules! check {
        ($($rule:literal),*) => {$({
            #[derive(Serialize, Deserialize, Stored)]
            #[stored(name = "order", version = 1)]
            #[serde(rename_all = $rule)]
            enum Event {
                PaidByIBAN,
                #[serde(alias = "gone", rename = "shipped")]
                Sent,
                #[serde(rename(deserialize = "missing", serialize = "missing"))]
                Lost,
            }
            for event in [Event::PaidByIBAN, Event::Sent, Event::Lost] {
                let name: String = cbor::decode(&encoded(&event).unwrap()).unwrap();
                assert_eq!(event.format().0, format!("order::{name}"));
            }
        })*};
    }
    check!(
        "lowercase",
        "UPPERCASE",
        "PascalCase",
        "camelCase",
        "snake_case"
    );
    check!("SCREAMING_SNAKE_CASE", "kebab-case", "SCREAMING-KEBAB-CASE");
}

#[test]
fn renamed_variant_decodes_through_its_alias() {
    #[derive(Serialize, Deserialize, Stored)]
    #[stored(name = "order", version = 1)]
    enum Before {
        Paid(u8),
        Lost,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
    #[stored(name = "order", version = 2, from(1 = Self))]
    enum After<T> {
        #[serde(alias = "Paid")]
        Charged(T),
        #[cfg(any())]
        Lost,
    }

    assert_eq!(reread(&Before::Paid(3)), Ok(After::Charged(3_u8)));
    let error = reread::<After<u8>>(&Before::Lost).unwrap_err();
    assert!(error.starts_with("unknown variant `Lost`"), "{error}");
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Flat<T> {
    #[serde(default)]
    id: u8,
    #[serde(flatten)]
    rest: Inner<T>,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Inner<T> {
    value: T,
}

fn flat<T>(value: T) -> Flat<T> {
    Flat {
        id: 0,
        rest: Inner { value },
    }
}

#[test]
fn documented_types_round_trip() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Untagged {
        Number(i64),
        Fields { text: String },
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Tagged {
        Unit,
        Fields { ratio: f32 },
    }

    assert_round_trips((
        u128::MAX,
        1_u128,
        i128::MIN,
        i128::MAX,
        -1_i128,
        u64::MAX,
        i64::MIN,
    ));
    assert_round_trips((0.1_f32, 0.1_f64, f64::MIN_POSITIVE, f64::NEG_INFINITY));
    assert!(recoded(&f64::NAN).is_nan() && recoded(&-0.0_f64).is_sign_negative());
    assert_round_trips(BTreeMap::from([((1, 'é'), vec![0_u8, 255])]));
    assert_round_trips((Some(Some(1)), None::<Option<u8>>, Ok::<(), u8>(())));
    assert_round_trips(bytes::Bytes::from(vec![0x81; 10_000]));
    assert_round_trips(IpAddr::from([127, 0, 0, 1]));
    assert_round_trips(flat(vec![Tagged::Unit, Tagged::Fields { ratio: 0.1 }]));
    assert_round_trips([Untagged::Number(-1), Untagged::Fields { text: "a".into() }]);
    let defaulted = cbor::decode::<Flat<u8>>(&encoded(&Inner { value: 1 }).unwrap());
    assert_eq!(defaulted.unwrap(), flat(1));
    // A field name is decoded in the buffer, whatever its length.
    for length in (120..130).chain([5000]) {
        let long = BTreeMap::from([("x".repeat(length), 1), ("value".into(), 2)]);
        assert_eq!(
            cbor::decode::<Inner<u8>>(&encoded(&long).unwrap())
                .unwrap()
                .value,
            2
        );
    }
}

#[test]
fn documented_exceptions_change_or_are_rejected() {
    assert_eq!(recoded(&(Some(None::<u8>), Some(()))), (None, None));
    let mut bytes = vec![7];
    let error = cbor::encode_checked(&flat(u128::MAX), &mut bytes).unwrap_err();
    assert!(
        error.to_string().contains("could not be decoded again"),
        "{error}"
    );
    cbor::encode_checked(&flat(IpAddr::from([127, 0, 0, 1])), &mut bytes).unwrap_err();
    assert_eq!(bytes, [7]);
}

#[test]
fn nesting_that_encodes_also_decodes() {
    use serde_json::{Value, json};

    let limit = cbor::DEPTH_MAX;
    let wrappers: [fn(Value) -> Value; 3] = [
        |inner| Value::Array(vec![inner]),
        |inner| Value::Array(vec![json!("\u{81}".repeat(200)), inner, json!(1.5)]),
        |inner| {
            Value::Object(
                [("a".into(), json!(70_000)), ("b".into(), inner)]
                    .into_iter()
                    .collect(),
            )
        },
    ];
    for wrap in wrappers {
        let nested = |depth| (0..depth).fold(Value::Null, |inner, _| wrap(inner));
        assert_round_trips(nested(limit));
        let error = encoded(&nested(limit + 1)).unwrap_err();
        assert_eq!(
            error.to_string(),
            "the value is nested more than 128 levels deep"
        );
    }
    // Siblings are not nested, with definite or indefinite lengths.
    assert_round_trips(
        (0..1000)
            .map(|n| (flat(vec![n]), [(); 0], u128::MAX))
            .collect::<Vec<_>>(),
    );
}

#[test]
fn endless_nesting_fails_before_the_stack_overflows() {
    struct Endless;

    impl Serialize for Endless {
        fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            [Self].serialize(serializer)
        }
    }

    let mut bytes = vec![7];
    cbor::encode(&Endless, &mut bytes).unwrap_err();
    assert_eq!(bytes, [7]);
    let error = cbor::decode::<serde_json::Value>(&[0x81; 100_000]).unwrap_err();
    assert!(error.to_string().ends_with("nested too deeply") && error.to_string().len() < 300);
}

#[test]
fn decoding_error_names_the_place_and_the_cause() {
    type Prices = Inner<Vec<Result<Price, ()>>>;
    let error = |bytes: &[u8]| cbor::decode::<Prices>(bytes).unwrap_err().to_string();
    let of = |price| encoded(&serde_json::json!({ "value": [{ "Ok": price }] })).unwrap();
    assert_eq!(
        error(&of(serde_json::json!({ "cents": "3" }))),
        "at `value[0].Ok.cents`: invalid type: string, expected integer"
    );
    let missing = of(serde_json::json!({}));
    assert_eq!(error(&missing), "at `value[0].Ok`: missing field `cents`");
    let valid = of(serde_json::json!({ "cents": 3 }));
    assert_eq!(
        error(&[&valid[..], &[0]].concat()),
        "the value ends after 20 of 21 bytes"
    );
    for length in 0..valid.len() {
        assert!(error(&valid[..length]).ends_with("the bytes end in the middle of a value"));
    }
}

mod samples {
    use std::path::Path;
    use std::process::Command;
    use std::{env, fs, panic};

    use treewarden::testkit::StoredSamples;
    use treewarden_test_support::temp_dir;

    use super::Price;

    const V1: &str = "three price 1 0xa1656575726f7303\n";
    const V2: &str = "three price 2 0xa16563656e747319012c\n";

    fn check(path: &Path) {
        StoredSamples::new(path)
            .sample("three", Price { cents: 300 })
            .check();
    }

    fn problems(text: &str) -> String {
        let dir = temp_dir();
        let path = dir.path().join("price.txt");
        fs::write(&path, text).unwrap();
        let panic = panic::catch_unwind(|| check(&path)).err();
        panic.map_or(String::new(), |panic| *panic.downcast().unwrap())
    }

    #[test]
    fn sample_that_fails_or_changes_is_reported_with_its_line() {
        assert_eq!(problems(&format!("{V1}{V2}")), "");
        let edited = format!("\u{feff}# note\n\n{V1}  {V2}").replace('\n', " \r\n");
        assert_eq!(problems(&edited.replace("price ", "price\t ")), "");
        for (line, expected) in [
            (
                "three price 1 0xa1656575726f7304",
                "decodes to Price { cents: 400 } instead",
            ),
            (
                "three price 1 0xa0",
                "does not decode: missing field `euros`",
            ),
            ("three price 0 0xa0", "no conversion from version 0"),
            ("four price 1 0xa1656575726f7304", "is not in the test"),
            ("three price 1 0xa", "expected `label name version 0xBYTES`"),
            ("<<<<<<< HEAD", "expected `label name version 0xBYTES`"),
        ] {
            let found = problems(&format!("{V2}{line}"));
            assert!(
                found.contains("line 2: ") && found.contains(expected),
                "{found}"
            );
        }
    }

    #[test]
    fn missing_sample_fails_unless_it_is_recorded_outside_ci() {
        const FILE: &str = "TREEWARDEN_TEST_SAMPLES";
        if let Some(path) = env::var_os(FILE) {
            return check(path.as_ref());
        }
        let dir = temp_dir();
        let path = dir.path().join("samples/price.txt");
        let passes = |record: &str, ci: &str| {
            let mut test = Command::new(env::current_exe().unwrap());
            test.args(["--exact", std::thread::current().name().unwrap()]);
            test.env(FILE, &path)
                .env("TREEWARDEN_RECORD_SAMPLES", record)
                .env("CI", ci);
            test.output().unwrap().status.success()
        };
        assert!(!passes("", "") && !passes("1", "true") && !path.exists());
        assert!(passes("1", "") && passes("", "true"));

        // A new version is appended, and a wrong line is never replaced.
        fs::write(&path, V1.trim_end()).unwrap();
        assert!(!passes("", "") && passes("1", ""));
        assert_eq!(fs::read_to_string(&path).unwrap(), format!("{V1}{V2}"));
        fs::write(&path, V2.replace("2c", "2d")).unwrap();
        assert!(!passes("1", ""));
    }
}
