use serde::{Deserialize, Serialize};
use treewarden::Stored;

#[derive(Serialize, Deserialize, Stored)]
struct NoAttribute;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "a")]
struct NoVersion;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "a::b", version = "1", form(1 = Self))]
struct BadArguments;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "a", version = 2, from(1 = Self, 1 = Self, 2 = Self))]
struct SameVersion;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "a", version = 1)]
enum OnVariant {
    #[stored(name = "b")]
    Variant,
}

fn main() {}
