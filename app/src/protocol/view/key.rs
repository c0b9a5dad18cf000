//! [`IndexKey`]. These encodings are stored, so they cannot change.

use std::cmp::Reverse;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// A value by which an [`Index`](crate::Index) finds and sorts rows.
///
/// It is implemented for text, numbers, `bool`, `Duration`, `SystemTime`, byte arrays, `Option`,
/// `Reverse`, and tuples of two to four keys. Convert a type of another crate, for example with
/// `uuid.as_u128()`. Implement it for your own type by encoding its parts in turn.
#[diagnostic::on_unimplemented(
    note = "convert the key to text, a number or a tuple of them, such as `uuid.as_u128()`"
)]
pub trait IndexKey {
    /// Appends bytes that sort like the values. The bytes of one value must not be the start of
    /// another value's.
    fn encode_key(&self, into: &mut Vec<u8>);
}

pub(crate) fn encoded(key: &(impl IndexKey + ?Sized)) -> Vec<u8> {
    let mut bytes = Vec::new();
    key.encode_key(&mut bytes);
    bytes
}

/// UTF-8 has no byte 255, so adding 1 frees the byte 0 to mark the end.
impl IndexKey for str {
    fn encode_key(&self, into: &mut Vec<u8>) {
        into.extend(self.bytes().map(|byte| byte + 1).chain([0]));
    }
}

macro_rules! integers {
    ($($integer:ty),*) => {$(
        impl IndexKey for $integer {
            fn encode_key(&self, into: &mut Vec<u8>) {
                into.extend((self ^ Self::MIN).to_be_bytes());
            }
        }
    )*};
}
integers!(u8, u16, u32, u64, u128, i8, i16, i32, i64, i128);

macro_rules! converted {
    ($($from:ty: |$value:ident| $key:expr;)*) => {$(
        impl IndexKey for $from {
            fn encode_key(&self, into: &mut Vec<u8>) {
                let $value = self;
                $key.encode_key(into);
            }
        }
    )*};
}
converted! {
    String: |text| text.as_str();
    bool: |flag| u8::from(*flag);
    char: |character| u32::from(*character);
    usize: |number| *number as u64;
    isize: |number| *number as i64;
    f32: |number| f64::from(*number);
    // The sum turns -0 into 0.
    f64: |number| match (number + 0.0).to_bits().cast_signed() {
        bits @ 0.. => bits,
        bits => bits ^ i64::MAX,
    };
    Duration: |time| (time.as_secs(), time.subsec_nanos());
    SystemTime: |time| match time.duration_since(UNIX_EPOCH) {
        Ok(after) => after.as_nanos().cast_signed(),
        Err(before) => -before.duration().as_nanos().cast_signed(),
    };
}

macro_rules! tuples {
    ($(($($part:ident $index:tt),*))*) => {$(
        impl<$($part: IndexKey),*> IndexKey for ($($part,)*) {
            fn encode_key(&self, into: &mut Vec<u8>) {
                $(self.$index.encode_key(into);)*
            }
        }
    )*};
}
tuples!((A 0, B 1) (A 0, B 1, C 2) (A 0, B 1, C 2, D 3));

impl<const N: usize> IndexKey for [u8; N] {
    fn encode_key(&self, into: &mut Vec<u8>) {
        into.extend(self);
    }
}

impl<K: IndexKey + ?Sized> IndexKey for &K {
    fn encode_key(&self, into: &mut Vec<u8>) {
        K::encode_key(self, into);
    }
}

impl<K: IndexKey> IndexKey for Option<K> {
    fn encode_key(&self, into: &mut Vec<u8>) {
        self.is_some().encode_key(into);
        if let Some(key) = self {
            key.encode_key(into);
        }
    }
}

impl<K: IndexKey> IndexKey for Reverse<K> {
    fn encode_key(&self, into: &mut Vec<u8>) {
        into.extend(encoded(&self.0).into_iter().map(|byte| !byte));
    }
}
