//! Keys, and their mapping to shards.
//!
//! Every process of every version must compute the same shard for a key, or an entity would be
//! active twice. The hash is therefore fixed:
//!
//! - The input is [`Key::with_bytes`]: UTF-8 for a string, and little-endian for an integer.
//! - The function is SipHash-1-3 with a zero key.
//! - The upper 12 bits of the hash are the number of the [shard](ShardId).
//!
//! Any change to this must increase [`HASH_VERSION`]. If the number of shards is doubled, each
//! shard splits into two adjacent ones.

use std::borrow::Cow;
use std::cell::Cell;
use std::fmt;
use std::sync::Arc;

use siphasher::sip::SipHasher13;
use treewarden_base::env;

/// The version of the mapping from keys to shards. Nodes compare it before they share shards.
pub const HASH_VERSION: u32 = 1;

/// The number of shards. Shards move between nodes, so there are far more of them than nodes.
pub const SHARDS: usize = 1 << SHARD_BITS;

const SHARD_BITS: u32 = 12;

thread_local! {
    /// A simulation runs all its nodes on one thread.
    static SIMULATED_SHARDS: Cell<usize> = const { Cell::new(SHARDS) };
}

/// Folds all keys of this thread's simulation into the first `count` shards. The count is a power
/// of two.
pub fn set_simulated_shards(count: usize) {
    SIMULATED_SHARDS.set(count);
}

/// Returns [`SHARDS`], unless a simulation uses fewer.
#[inline]
fn shard_count() -> usize {
    if env::is_simulated() {
        SIMULATED_SHARDS.get()
    } else {
        SHARDS
    }
}

/// The key of an entity: a string, an integer, a byte array or your own type.
///
/// Each message carries a clone of its key, so a key should be cheap to clone. For long strings,
/// use `Arc<str>`. Senders and hosts both clone and hash keys, so `clone` and
/// [`with_bytes`](Self::with_bytes) must not panic for a key that was sent.
///
/// # Examples
///
/// ```
/// use std::borrow::Cow;
/// use treewarden_entities::Key;
///
/// #[derive(Clone, Copy, Debug, PartialEq, Eq)]
/// struct CustomerId(u64);
///
/// impl Key for CustomerId {
///     fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R {
///         self.0.with_bytes(read)
///     }
///
///     fn text(&self) -> Cow<'_, str> {
///         self.0.text()
///     }
///
///     fn parse(text: &str) -> Option<Self> {
///         u64::parse(text).map(Self)
///     }
/// }
/// ```
pub trait Key: Clone + Eq + fmt::Debug + Send + Sync + 'static {
    /// Passes the bytes that select the key's shard to `read`.
    ///
    /// The bytes must never change, and must be the same on all machines.
    fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R;

    /// Returns the key as text, for journal names, paths and logs.
    ///
    /// Different keys must have different texts.
    fn text(&self) -> Cow<'_, str>;

    /// Returns the key with this [text](Self::text), or `None` if there is no such key.
    ///
    /// The default always returns `None`. Reminders need this method, and so do operators who
    /// search for an entity.
    fn parse(text: &str) -> Option<Self> {
        let _ = text;
        None
    }

    /// Returns a name for the way this type encodes keys as [bytes](Self::with_bytes) and as
    /// [text](Self::text).
    ///
    /// Persistent entity types record the name in their stores, and refuse to start if it changes
    /// in a way that would hide stored entities. The default is the name of the Rust type without
    /// its module path. Strings are `text`, integers have the name of their type, and arrays are
    /// `[u8; N]`.
    ///
    /// Return the previous name if you rename or wrap a key type and keep its encoding. Return a
    /// new name if you change the encoding.
    #[must_use]
    fn encoding() -> Cow<'static, str> {
        without_paths(std::any::type_name::<Self>()).into()
    }
}

/// Removes the module paths from the name of a type.
fn without_paths(type_name: &str) -> String {
    let mut name = String::new();
    for part in type_name.split("::") {
        name.truncate(
            name.trim_end_matches(|c: char| c.is_alphanumeric() || c == '_')
                .len(),
        );
        name.push_str(part);
    }
    name
}

/// One of the [`SHARDS`] groups into which all keys are hashed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ShardId(u16);

impl ShardId {
    /// Returns the shard of a key.
    #[must_use]
    pub fn of<K: Key>(key: &K) -> Self {
        Self::of_hash(hash(key))
    }

    /// Returns the shard with this number, or `None` if the number is [`SHARDS`] or more.
    #[must_use]
    pub fn new(number: u16) -> Option<Self> {
        (usize::from(number) < SHARDS).then_some(Self(number))
    }

    /// Returns all shards in order.
    pub fn all() -> impl ExactSizeIterator<Item = Self> + Clone {
        (0..shard_count() as u16).map(Self)
    }

    /// Returns the number of this shard.
    #[must_use]
    pub fn get(self) -> u16 {
        self.0
    }

    #[inline]
    pub(crate) fn of_hash(hash: u64) -> Self {
        Self((hash >> (u64::BITS - SHARD_BITS)) as u16 & (shard_count() - 1) as u16)
    }

    #[inline]
    pub(crate) fn index(self) -> usize {
        self.0.into()
    }
}

impl fmt::Display for ShardId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[inline]
pub(crate) fn hash<K: Key>(key: &K) -> u64 {
    key.with_bytes(|bytes| SipHasher13::new().hash(bytes))
}

/// Returns the hash and the number of bytes of a key.
#[inline]
pub(crate) fn hash_and_len<K: Key>(key: &K) -> (u64, usize) {
    key.with_bytes(|bytes| (SipHasher13::new().hash(bytes), bytes.len()))
}

pub(crate) fn hash_text(text: &str) -> u64 {
    SipHasher13::new().hash(text.as_bytes())
}

/// Returns the longest key text that fits in the journal name `KIND/KEY`.
pub(crate) fn text_max(kind: &str) -> usize {
    const JOURNAL_NAME_MAX: usize = 1024;
    JOURNAL_NAME_MAX.saturating_sub(kind.len() + 1)
}

/// Returns a caller's text in the form for paths and logs.
///
/// Control characters are escaped. A text of more than 128 bytes is cut, and followed by its length
/// and its hash so that different texts stay different.
pub(crate) fn abbreviated(text: &str) -> Cow<'_, str> {
    const WHOLE_MAX: usize = 128;
    const PREFIX_CHARS: usize = 48;
    let is_long = text.len() > WHOLE_MAX;
    if !is_long && !text.contains(char::is_control) {
        return text.into();
    }
    let mut shown = String::new();
    for char in text
        .chars()
        .take(if is_long { PREFIX_CHARS } else { WHOLE_MAX })
    {
        if char.is_control() {
            shown.extend(char.escape_default());
        } else {
            shown.push(char);
        }
    }
    if is_long {
        format!("{shown}...({} bytes, {:016x})", text.len(), hash_text(text)).into()
    } else {
        shown.into()
    }
}

macro_rules! texts {
    ($($text:ty, $parse:expr;)*) => {$(
        impl Key for $text {
            #[inline]
            fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R {
                read(str::as_bytes(self))
            }

            fn text(&self) -> Cow<'_, str> {
                Cow::Borrowed(self)
            }

            fn parse(text: &str) -> Option<Self> {
                $parse(text)
            }

            fn encoding() -> Cow<'static, str> {
                "text".into()
            }
        }
    )*};
}

texts! {
    String, |text: &str| Some(text.into());
    Arc<str>, |text: &str| Some(text.into());
    Box<str>, |text: &str| Some(text.into());
    &'static str, |_| None;
}

macro_rules! numbers {
    ($($number:ty),*) => {$(
        impl Key for $number {
            #[inline]
            fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R {
                read(&self.to_le_bytes())
            }

            fn text(&self) -> Cow<'_, str> {
                Cow::Owned(self.to_string())
            }

            fn parse(text: &str) -> Option<Self> {
                text.trim().parse().ok()
            }

            fn encoding() -> Cow<'static, str> {
                stringify!($number).into()
            }
        }
    )*};
}

numbers!(u8, u16, u32, u64, u128, i8, i16, i32, i64, i128);

/// A fixed-length identifier, such as a UUID. Its text is hexadecimal.
impl<const N: usize> Key for [u8; N] {
    #[inline]
    fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R {
        read(self)
    }

    fn text(&self) -> Cow<'_, str> {
        Cow::Owned(self.iter().map(|byte| format!("{byte:02x}")).collect())
    }

    fn parse(text: &str) -> Option<Self> {
        let text = text.trim().replace('-', "");
        if text.len() != 2 * N || !text.is_ascii() {
            return None;
        }
        let mut key = [0; N];
        for (at, byte) in key.iter_mut().enumerate() {
            *byte = u8::from_str_radix(&text[2 * at..][..2], 16).ok()?;
        }
        Some(key)
    }

    fn encoding() -> Cow<'static, str> {
        format!("[u8; {N}]").into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(key: impl Key) -> (u64, u16) {
        (hash(&key), ShardId::of(&key).get())
    }

    /// The values come from another implementation of SipHash. If this test fails, entities would
    /// be active twice during a rolling upgrade.
    #[test]
    fn key_to_shard_mapping_is_stable_across_versions() {
        assert_eq!(HASH_VERSION, 1);
        assert_eq!(found(""), (0xd1fb_a762_150c_532c, 3359));
        assert_eq!(found("a"), (0x4074_48d2_b89b_1813, 1031));
        assert_eq!(found("cart-7"), (0xe5fe_3f11_33d1_51eb, 3679));
        assert_eq!(found("käse"), (0x73fd_068c_0f00_d18b, 1855));
        assert_eq!(found("the quick brown fox"), (0x5a17_575a_d344_9cba, 1441));
        assert_eq!(found(0u64), (0xbd60_acb6_58c7_9e45, 3030));
        assert_eq!(found(7u64), (0x6634_b0bd_a4fe_8a7b, 1635));
        assert_eq!(found(7u32), (0xc123_1798_07bd_2fea, 3090));
        assert_eq!(found(-1i64), (0x2f20_5be2_fec8_e38d, 754));
        assert_eq!(found([7u8; 16]), (0xb7f4_7f18_355c_aefb, 2943));
    }

    #[test]
    fn all_string_types_map_to_the_same_key() {
        let shard = ShardId::of(&"cart-7");
        assert_eq!(ShardId::of(&String::from("cart-7")), shard);
        assert_eq!(ShardId::of(&Arc::<str>::from("cart-7")), shard);
        assert_eq!(ShardId::of(&Box::<str>::from("cart-7")), shard);
    }

    #[test]
    fn keys_spread_evenly_over_the_shards() {
        let mut keys = vec![0u32; SHARDS];
        for key in 0..100 * SHARDS as u64 {
            keys[ShardId::of(&key).index()] += 1;
        }
        let min = keys.iter().min();
        let max = keys.iter().max();
        assert!(min > Some(&50) && max < Some(&160), "{min:?} {max:?}");
    }

    #[test]
    fn a_key_can_be_read_from_its_text() {
        fn again<K: Key>(key: K) -> Option<K> {
            K::parse(&key.text())
        }
        assert_eq!(again(String::from("käse ")), Some("käse ".into()));
        assert_eq!(again(-7i64), Some(-7));
        assert_eq!(again([0u8, 171, 7]), Some([0, 171, 7]));
        assert_eq!(<[u8; 3]>::parse("00-ab-0x"), None);
        assert_eq!(u8::parse("256"), None);
    }

    #[test]
    fn long_keys_are_abbreviated_and_stay_distinct() {
        assert_eq!(abbreviated("käse/7"), "käse/7");
        assert_eq!(abbreviated("a\nb"), "a\\nb");
        let [one, two] = [1, 2].map(|end| format!("{}{end}", "ä".repeat(5000)));
        assert!(abbreviated(&one).len() < 160);
        assert_ne!(abbreviated(&one), abbreviated(&two));
    }

    #[test]
    fn the_default_encoding_does_not_depend_on_modules() {
        assert_eq!(
            without_paths("shop::ids::Id<shop::Cart, u8>"),
            "Id<Cart, u8>"
        );
    }

    #[test]
    fn shard_ids_cover_exactly_the_shard_count() {
        assert_eq!(ShardId::all().len(), SHARDS);
        assert_eq!(ShardId::new(4095).map(ShardId::get), Some(4095));
        assert_eq!(ShardId::new(4096), None);
    }
}
