//! Trials, by which a sender learns that a value would not arrive as it was sent.
//!
//! Serde can encode values that it cannot decode, such as a JSON value in postcard or a `u128` in a
//! tagged enum. An untagged enum can also decode as another variant. In a trial, the sender decodes
//! its own bytes.
//!
//! Most types state what they expect to decode, so one trial proves them for all
//! their values. The others accept whatever they find (`deserialize_any`), so the result depends on
//! the value. Each message with such a type gets a trial, which also encodes the decoded value, and
//! compares its shape with that of the original.
//!
//! Postcard writes a variant as its number. Serde counts a variant with `#[serde(skip)]` only when it
//! encodes, so each later variant decodes as the next one. The same comparison finds that.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, Mutex},
};

use treewarden_base::{local::LocalExt, sync::MutexExt};

use super::proven::Key;
use crate::wire::{self, Import, ReplySource, Site};

thread_local! {
    /// The unproven types and variants that this thread has encoded since its last trial.
    static UNPROVEN: RefCell<Vec<Key>> = const { RefCell::new(Vec::new()) };
    /// Whether `UNPROVEN` has a key. Most messages read only this.
    static IS_NEEDED: Cell<bool> = const { Cell::new(false) };
    /// The shape of the values that this thread has encoded since [`begin`].
    static SHAPE: Cell<Shape> = const { Cell::new(Shape::EMPTY) };
    /// Whether a type has needed a self-describing format since the trial began.
    static ACCEPTS_ANY: Cell<bool> = const { Cell::new(false) };
}

/// A summary of a message's structure, which must be the same after the message has been decoded.
///
/// A message can consist of several values, such as the key of an entity and its command.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Shape {
    /// A hash of the types and names in its values in MessagePack.
    names: u64,
    /// The sum of the numbers of the variants in its values in postcard.
    variants: u64,
}

impl Shape {
    const EMPTY: Self = Self {
        names: 0,
        variants: 0,
    };
}

/// Starts the shape of a new message.
#[inline]
pub(in crate::wire) fn begin() {
    SHAPE.store(Shape::EMPTY);
}

/// Returns whether the value that this thread has just encoded needs a trial. The caller must then
/// [`run`] or [`skip`] it.
#[inline(always)]
pub fn is_needed() -> bool {
    IS_NEEDED.load()
}

/// Forgets the unproven types of the last value, which gets no trial.
pub fn skip() {
    IS_NEEDED.store(false);
}

#[inline]
pub(super) fn note_any() {
    ACCEPTS_ANY.store(true);
}

/// Adds a value in MessagePack to the shape of the current message.
#[inline]
pub(super) fn note_names(hash: u64) {
    let mut shape = SHAPE.load();
    shape.names = shape.names.wrapping_add(hash);
    SHAPE.store(shape);
}

/// Adds a value in postcard to the shape of the current message.
#[inline]
pub(super) fn note_variants(sum: u64) {
    let mut shape = SHAPE.load();
    shape.variants = shape.variants.wrapping_add(sum);
    SHAPE.store(shape);
}

/// Records that the encoder has met a type or a variant that is not in its first slot.
#[cold]
#[inline(never)]
pub(super) fn note_unproven(key: Key) {
    if key.is_proven() {
        return;
    }
    // The list is gone while the thread exits, and the trial then proves nothing.
    let is_first = !IS_NEEDED.swap(true);
    let _ = UNPROVEN.try_with(|unproven| {
        let mut unproven = unproven.borrow_mut();
        if is_first {
            unproven.clear();
        }
        if !unproven.contains(&key) {
            unproven.push(key);
        }
    });
}

/// Encodes a value that a trial has decoded, and returns whether that has succeeded.
pub type Reencode = Box<dyn FnOnce() -> bool>;

/// Why a value has failed its trial.
#[derive(Debug)]
pub enum Failed {
    /// The decoder failed with this message.
    Undecodable {
        /// The decoder's message.
        cause: String,
        /// Whether a type had asked for a self-describing format.
        accepts_any: bool,
    },
    /// The bytes decode as another value.
    Changed,
    /// The number of a variant decodes as another variant.
    ShiftedVariant,
    /// Several variants of an untagged enum decode the same reply, and all but one drop it.
    RepeatedReply,
}

impl std::fmt::Display for Failed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Undecodable {
                cause,
                accepts_any: false,
            } => write!(f, "its type cannot decode it: {cause}"),
            Self::Undecodable {
                cause,
                accepts_any: true,
            } => write!(
                f,
                "its type cannot decode it: {cause}; `tag`, `untagged` and `flatten` support neither \
                 128-bit integers nor optional unit structs"
            ),
            Self::Changed => f.write_str(
                "it would arrive as another value, as if an earlier variant of an untagged enum \
                 fits too; give the enum a tag",
            ),
            Self::ShiftedVariant => f.write_str(
                "a variant would arrive as another one, as if `#[serde(skip)]` has shifted its \
                 number; declare skipped variants last",
            ),
            Self::RepeatedReply => f.write_str(
                "an earlier variant of its untagged enum would take its reply; give the enum a tag",
            ),
        }
    }
}

/// Decodes `bytes`, which the node `site` is about to send, and proves their types if it can.
///
/// # Errors
///
/// Fails if the receiver would not get the value that was encoded.
#[cold]
pub fn run(
    bytes: &[u8],
    site: Site,
    decode: fn(&[u8]) -> Result<Reencode, String>,
) -> Result<(), Failed> {
    let unproven = UNPROVEN.try_with(RefCell::take).unwrap_or_default();
    let shape = SHAPE.load();
    let replies = Arc::new(Replies {
        site,
        imported: Mutex::default(),
    });

    let trial = || {
        ACCEPTS_ANY.store(false);
        let decoded = decode(bytes);
        let accepts_any = ACCEPTS_ANY.load();
        let reencode = decoded.map_err(|cause| Failed::Undecodable { cause, accepts_any })?;

        if accepts_any && replies.has_repeats() {
            return Err(Failed::RepeatedReply);
        }

        // With a sum of 0, each variant is the first of its enum, so no number has shifted.
        let may_have_changed = accepts_any || shape.variants > 0;
        if may_have_changed && wire::ship(|_| 0, reencode) {
            let decoded_shape = SHAPE.load();
            if decoded_shape.variants != shape.variants {
                return Err(Failed::ShiftedVariant);
            }
            if accepts_any && decoded_shape.names != shape.names {
                return Err(Failed::Changed);
            }
        }

        if !accepts_any {
            unproven.into_iter().for_each(Key::prove);
        }
        Ok(())
    };

    // A panic of the user's decoder is left to the receiver, which counts and logs it.
    let tried = catch_unwind(AssertUnwindSafe(|| wire::receive(replies.clone(), trial)));
    skip();
    tried.unwrap_or(Ok(()))
}

/// Imports the replies of a trial, which lead nowhere.
struct Replies {
    site: Site,
    imported: Mutex<Vec<u64>>,
}

impl Replies {
    fn has_repeats(&self) -> bool {
        let imported = self.imported.locked();
        imported.len() > imported.iter().collect::<BTreeSet<_>>().len()
    }
}

impl Import for Replies {
    fn import(&self, number: u64) -> ReplySource {
        self.imported.locked().push(number);
        Box::new(drop)
    }

    fn site(&self) -> Site {
        self.site
    }
}
